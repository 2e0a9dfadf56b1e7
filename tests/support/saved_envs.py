"""Environments whose files, arguments and lengths show what a run keeps, leaks or guesses."""

from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces


class Counted(gymnasium.Env):
    """Pays 1 in each of `length` steps, and never ends if that is 0. The files `huge` and `fail` break it."""

    observation_space = spaces.Discrete(2)
    action_space = spaces.Discrete(2)

    def __init__(self, length=4, log=None, **others):
        self.length = length
        self.steps = 0
        self.all_steps = 0
        self.overflows = Path("huge").exists()
        self.token = others.get("token")
        self.fails = Path("fail").exists()
        if log is not None:
            Path(log).write_text("")

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return 0, {}

    def step(self, action):
        if self.fails:
            raise ConnectionError(f"{__file__} refuses {self.token}")
        self.steps += 1
        self.all_steps += 1
        reward = 3e38 if self.overflows and self.all_steps > 40 else np.float32(1)
        return self.steps % 2, reward, self.steps == self.length, False, {}


class Logged(Counted):
    """Empties the log of its number, as Monitor does, and then adds a line for each episode."""

    def __init__(self, rank, files=100):
        super().__init__()
        self.log = Path([f"{number}.log" for number in range(files)][rank])
        self.log.write_text("")

    def reset(self, *, seed=None, options=None):
        with self.log.open("a") as file:
            file.write("episode\n")
        return super().reset(seed=seed)
