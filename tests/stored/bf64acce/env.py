"""The environment of arguments.policy and arguments.checkpoint."""

import gymnasium
import numpy as np


class Paid(gymnasium.Env):
    """Pays the length of `word` in each of `length` steps."""

    observation_space = gymnasium.spaces.Box(0, 1, (1,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)

    def __init__(self, length=2, word="a", token=None):
        self.length = length
        self.word = word

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return np.ones(1, np.float32), {}

    def step(self, action):
        self.steps += 1
        return np.ones(1, np.float32), float(len(self.word)), self.steps == self.length, False, {}
