"""Environments that run, and that a trainer can still get wrong."""

import json
import random
import socket
import threading
import time
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces

ACTIONS = {
    "shifted": lambda: spaces.Discrete(3, start=-1),
    "whole": lambda: spaces.Box(0, 10, (1,), np.int64),
    "double": lambda: spaces.Box(np.array([[0.1, -np.inf]]), np.array([[0.3, -0.1]]), dtype=np.float64),
    "grid": lambda: spaces.MultiDiscrete([[2, 3]], start=[[5, -1]], dtype=np.int8),
    "switches": lambda: spaces.MultiBinary([2, 2]),
    "far": lambda: spaces.Box(100, 200, (1,)),
    "plain": lambda: spaces.Box(-1, 1, (2,)),
}


class Sum(gymnasium.Env):
    """Pays the sum of the action. The observation is always the same, unless it has an offset to wobble around."""

    def __init__(self, actions="shifted", pay=1.0, offset=0.0, length=5, spike=None, at=0):
        self.action_space = ACTIONS[actions]()
        self.observation_space = spaces.Box(-np.inf, np.inf, (2,), np.float64)
        self.pay, self.offset, self.length = pay, offset, length
        self.spike, self.until_spike = spike, at

    def observe(self):
        return np.array([0.5, self.offset and self.offset + self.np_random.uniform()])

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.observe(), {}

    def step(self, action):
        assert action in self.action_space, action
        self.steps += 1
        self.until_spike -= 1
        observation, reward = self.observe(), self.pay * float(np.sum(action))
        if self.until_spike == 0 and not Path("mended").exists():
            observation[0], reward = (3e38, reward) if self.spike == "observation" else (0.5, -3e38)
        ends = self.steps == self.length
        return observation, reward, ends, False, {"is_success": ends, "stats": {"steps": self.steps}}


class Target(Sum):
    """The best action is 170, for a return of 0. The lower bound gives -3.5."""

    def step(self, action):
        observation, _, *rest = super().step(action)
        return observation, -abs(float(action[0]) - 170) / 100, *rest


class Listener(Sum):
    """Holds an address of its own, as a game engine holds a port."""

    def __init__(self, worker_index):
        super().__init__()
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.bind(f"\0{Path.cwd().stat().st_ino}-{worker_index}")

    def close(self):
        self.socket.close()


class Noisy(Sum):
    """Draws from a global generator in step() alone, from that step on."""

    def __init__(self, module="numpy", begin=1):
        super().__init__()
        self.draw, self.until_noise = (np.random if module == "numpy" else random).random, begin

    def step(self, action):
        observation, *rest = super().step(action)
        self.until_noise -= 1
        return observation + (self.draw() if self.until_noise <= 0 else 0), *rest


class Herd:
    """Agent k ends after 2 + 2k steps and earns 1 a step, so the mean return is 3."""

    def __init__(self, stays=False, bonus=0.0, boxed=False):
        self.possible_agents = [0, 1]
        self.stays, self.bonus, self.boxed = stays, bonus, boxed

    def observation_space(self, agent):
        return spaces.Box(0, 1, (1,))

    def action_space(self, agent):
        return spaces.Discrete(2)

    def reset(self, seed=None, options=None):
        self.agents, self.steps = [0, 1], 0
        return {agent: np.zeros(1, np.float32) for agent in self.agents}, {}

    def step(self, actions):
        self.steps += 1
        ended = {agent: self.steps >= 2 + 2 * agent for agent in self.agents}
        assert all(self.steps <= 2 + 2 * agent for agent in actions), "an action for a dead agent"
        rewards = dict.fromkeys(actions, np.ones(1) if self.boxed else 1.0)
        if self.bonus and all(ended.values()):
            rewards = {agent: rewards.get(agent, 0) + self.bonus for agent in self.possible_agents}
        observations = {agent: np.zeros(1, np.float32) for agent in self.agents}
        self.agents = [agent for agent in self.agents if self.stays or not ended[agent]]
        return observations, rewards, ended, dict.fromkeys(ended, False), {agent: {"k": agent} for agent in actions}


def make_env(length):
    return lambda: Sum(length=length)


def reporting(**given):
    Path("given.json").write_text(json.dumps(repr(sorted(given.items()))))
    return Sum()


def of_old_gym():
    environment = Sum()
    environment.action_space = type("Discrete", (), {"__module__": "gym.spaces.discrete"})()
    return environment


class OnlyOne(Sum):
    """A process can hold one instance. Its pay is drawn in the constructor."""

    running = False

    def __init__(self):
        if OnlyOne.running:
            raise RuntimeError("the engine is already running")
        OnlyOne.running = True
        super().__init__(pay=np.random.uniform())


class Numbered(Sum):
    """Pays its own number. A process can hold `most` instances."""

    running = 0

    def __init__(self, worker_index, most=8):
        Numbered.running += 1
        if Numbered.running > most:
            raise RuntimeError("the engine is already running")
        super().__init__(length=1)
        self.number = worker_index

    def step(self, action):
        observation, _, *rest = super().step(action)
        return observation, self.number, *rest


class Stuck(Sum):
    """Its step never ends. Once it has stepped, close() is slow and leaves a thread that writes the file `closed`."""

    stepped = False

    def step(self, action):
        self.stepped = True
        Path("stepping").touch()
        time.sleep(1000)

    def close(self):
        if self.stepped:
            time.sleep(0.6)
            writer = threading.Timer(2, Path("closed").touch)
            writer.name = "video writer"
            writer.start()


class SlowToClose(Sum):
    """Logs its making, and its closing once that has finished."""

    def __init__(self, pay=1.0):
        super().__init__(pay=pay)
        self._log("made")

    def close(self):
        time.sleep(0.1)
        self._log("closed")

    def _log(self, event):
        with open("events", "a") as events:
            print(event, file=events)


def logged(worker_index, pay=1.0, fails_from=None):
    with open("made", "a") as made:
        print(worker_index, pay, file=made)
    if fails_from is not None and worker_index >= fails_from:
        raise RuntimeError("no licence")
    return Sum(pay=pay)


class FailsToClose(Sum):
    def close(self):
        raise OSError("disk full")


class ExitsInClose(Sum):
    def close(self):
        raise SystemExit("flush failed")


class NewSpaceEachStep(Sum):
    def __init__(self):
        super().__init__()
        for _ in range(50):
            spaces.Discrete(2).sample()

    def observe(self):
        return spaces.Box(0, 1, (2,), np.float64).sample()


class ManyBounds(Sum):
    def __init__(self):
        super().__init__()
        bounds = np.linspace(1, 2, 5000, dtype=np.float32)
        self.action_space = spaces.Box(-bounds, bounds)
