"""A task whose return shows which arguments and wrappers it got."""

import gymnasium
import numpy as np


class Paying(gymnasium.Env):
    """Pays 1 for each of its steps, and shows how many it has taken."""

    observation_space = gymnasium.spaces.Box(1, 1000, (1,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)

    def __init__(self, length=20):
        self.length = length

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.clock = np.ones(1, np.float32)
        return self.clock, {}

    def step(self, action):
        self.clock += 1
        return self.clock, 1.0, bool(self.clock[0] > self.length), False, {}


class Scaled(gymnasium.RewardWrapper):
    def __init__(self, env, factor=2):
        super().__init__(env)
        self.factor = factor

    def reward(self, reward):
        return self.factor * reward


def scaled():
    return Scaled(Paying())
