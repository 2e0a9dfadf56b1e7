"""Easy tasks whose observations, rewards or actions are far from the scale of 1."""

import numpy as np
from gymnasium import Env
from gymnasium.spaces import Box, Discrete
from gymnasium.wrappers import ClipAction, RecordEpisodeStatistics


class Gauge(Env):
    """Shows `level` plus or minus 1, and pays `price` for saying which. An episode has four steps."""

    observation_space = Box(-np.inf, np.inf, (1,))
    action_space = Discrete(2)

    def __init__(self, level=0.0, price=1.0):
        self.level = level
        self.price = price

    def read(self):
        self.is_high = self.np_random.random() < 0.5
        return np.array([self.level + (1 if self.is_high else -1)], np.float32)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps_left = 4
        return self.read(), {}

    def score(self, action):
        return float(action == self.is_high)

    def step(self, action):
        reward = self.price * self.score(action)
        self.steps_left -= 1
        return self.read(), reward, self.steps_left == 0, False, {}


class Dial(Gauge):
    """Wants its action a quarter of the way from `low` to `high` for a low reading, and three quarters otherwise."""

    def __init__(self, low, high, level=0.0, price=1.0):
        super().__init__(level, price)
        self.action_space = Box(float(low), float(high), (1,))

    def score(self, action):
        low = self.action_space.low[0]
        share = (action[0] - low) / (self.action_space.high[0] - low)
        return 1 - 2 * abs(share - (0.75 if self.is_high else 0.25))


class FaultyGauge(Gauge):
    """Reads in units of `unit`, and pays `fee` on top. Early in every instance, a reading and a reward are invalid."""

    def __init__(self, unit=1.0, fee=0.0, price=1.0, invalid=None):
        super().__init__(price=price)
        self.unit = np.float32(unit)
        self.fee = fee
        self.invalid = invalid
        self.steps = 0

    def read(self):
        return self.unit * super().read()

    def step(self, action):
        observation, reward, *rest = super().step(action)
        self.steps += 1
        if self.invalid is not None and self.steps in (1, 150):
            return np.float32([self.invalid]), self.invalid, *rest
        return observation, self.fee + reward, *rest


class SparseGauge(FaultyGauge):
    """Reads 0 and pays nothing in four steps out of five."""

    def read(self):
        self.is_silent = self.np_random.random() < 0.8
        return super().read() * (not self.is_silent)

    def score(self, action):
        return 0.0 if self.is_silent else super().score(action)


class LateGauge(Gauge):
    """Pays only for the last of an episode's 300 steps, after which the episode ends."""

    def reset(self, *, seed=None, options=None):
        first = super().reset(seed=seed)
        self.steps_left = 300
        return first

    def score(self, action):
        return super().score(action) if self.steps_left == 1 else 0.0


def clipped_dial():
    return RecordEpisodeStatistics(ClipAction(Dial(low=40, high=90)))


class Lottery(Gauge):
    """Action 0 pays 1. Action 1 pays `jackpot` once in 200 steps."""

    def __init__(self, jackpot):
        super().__init__()
        self.jackpot = jackpot

    def score(self, action):
        return 1.0 if action == 0 else self.jackpot * (self.np_random.random() < 0.005)
