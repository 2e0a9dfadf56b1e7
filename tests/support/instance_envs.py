"""Environments whose instances are numbered, scarce or slow to close, or whose last steps are unusual."""

import fcntl
import os
import socket
import time
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces
from gymnasium.vector import AutoresetMode, SyncVectorEnv

LENGTH = 4


class Paid(gymnasium.Env):
    """Pays `pay` in each of four steps."""

    observation_space = spaces.Box(-9, 9, (2,), np.float32)
    action_space = spaces.Discrete(2)

    def __init__(self, pay=1.0):
        self.pay = pay

    def observe(self):
        return np.array([self.steps, 1], np.float32)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.observe(), {}

    def step(self, action):
        self.steps += 1
        info = {"early": self.steps == 2, "late": self.steps == LENGTH, "always": 1.0}
        return self.observe(), self.pay, self.steps == LENGTH, False, info


def ranked(rank):
    return Paid([1, 10, 100, 1000][rank])


def defaulted(rank=0):
    return ranked(rank)


class Queued(Paid):
    """Waits for the working folder's one licence, which is held until the process ends."""

    def __init__(self):
        super().__init__()
        fcntl.flock(os.open("licence", os.O_CREAT), fcntl.LOCK_EX)


class Licensed(Paid):
    """The working folder has one licence, which is held until the process ends."""

    def __init__(self, crash=False):
        super().__init__()
        self.licence = socket.socket(socket.AF_UNIX)
        try:
            self.licence.bind(f"\0{Path.cwd().stat().st_ino}-licence")
        except OSError:
            if crash:
                os._exit(3)
            raise


class SlowToClose(Paid):
    def __init__(self, worker_index, seconds=0.0, stuck=-1):
        super().__init__()
        self.seconds = 1000 if worker_index == stuck else seconds * (worker_index > 0)
        self.lock = Path(f"{worker_index}.lock")
        self.lock.touch()

    def close(self):
        time.sleep(self.seconds)
        self.lock.unlink()


LAST = {"valid": np.ones(2, np.float32), "nan": np.full(2, np.nan, np.float32), "none": None, "short": np.ones(1)}
LAST |= {"huge": np.full(2, 3e38, np.float32), "nothing": None}


class Ends(Paid):
    def __init__(self, last, truncates=False):
        super().__init__()
        self.last, self.truncates = LAST[last], truncates

    def step(self, action):
        observation, _, ended, _, info = super().step(action)
        flags = ended and not self.truncates, ended and self.truncates
        return self.last if ended else observation, float(action), *flags, info


def vector(num_envs, mode, last="valid"):
    return SyncVectorEnv([lambda: Ends(last)] * num_envs, autoreset_mode=AutoresetMode(mode))


class Pair:
    """A PettingZoo world whose two agents each play Ends."""

    possible_agents = ("a", "b")

    def __init__(self, last):
        self.last = last
        self.games = {agent: Ends(last) for agent in self.possible_agents}

    def observation_space(self, agent):
        return Paid.observation_space

    def action_space(self, agent):
        return Paid.action_space

    def reset(self, seed=None):
        self.agents = list(self.possible_agents)
        return {agent: game.reset(seed=seed)[0] for agent, game in self.games.items()}, {}

    def step(self, actions):
        results = {agent: self.games[agent].step(action) for agent, action in actions.items()}
        self.agents = [agent for agent, result in results.items() if not result[2]]
        observations, *rest = ({agent: result[part] for agent, result in results.items()} for part in range(5))
        return None if self.last == "nothing" and not self.agents else observations, *rest
