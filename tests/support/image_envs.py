"""Environments with images, and one that writes down what it showed."""

import gymnasium
import numpy as np
from gymnasium import spaces


class Noise(gymnasium.Env):
    """Random bytes, among which are a float's NaN patterns. The reward depends on the action and on the last pixel."""

    def __init__(self, shape=(2, 37, 39), continuous=False, dtype="uint8", scale=1):
        self.observation_space = spaces.Box(0, 255, tuple(shape), np.uint8)
        self.action_space = spaces.Box(-1, 1, (2,)) if continuous else spaces.Discrete(3)
        self.dtype, self.scale = dtype, scale

    def _image(self):
        self.image = self.np_random.integers(0, 256, self.observation_space.shape, np.uint8)
        return self.image.astype(self.dtype) * self.scale

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self._image(), {}

    def step(self, action):
        reward = float(np.sum(action)) * (float(self.image.flat[-1]) / 255 - 0.5)
        self.steps += 1
        return self._image(), reward, self.steps >= 3 and self.image.flat[0] < 60, self.steps == 7, {}


class SameStart(Noise):
    """Every episode has the same images."""

    def reset(self, *, seed=None, options=None):
        return super().reset(seed=11)
