"""A cheap environment with each kind of random generator, for the rows `draws:` of simulator_stepping."""

from __future__ import annotations

import random
from collections.abc import Callable
from functools import partial
from typing import Any

import gymnasium
import numpy as np
from gymnasium.spaces import Box, Discrete

_EPISODE_STEPS = 200


class _NoisyWalk(gymnasium.Env[Any, Any]):
    """A point on a line, which the action and a normal number push, and which is rewarded for staying near 0."""

    def __init__(self, noise: Callable[[_NoisyWalk], float]) -> None:
        self.observation_space = Box(-np.inf, np.inf, (1,), np.float32)
        self.action_space = Discrete(3)
        self._noise = noise

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self._position = 0.0
        self._steps = 0
        return np.array([self._position], np.float32), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self._position += int(action) - 1 + self._noise(self)
        self._steps += 1
        return np.array([self._position], np.float32), -abs(self._position), False, self._steps == _EPISODE_STEPS, {}


draws_own = partial(_NoisyWalk, lambda walk: walk.np_random.normal())
draws_numpy = partial(_NoisyWalk, lambda _: np.random.normal())
draws_random = partial(_NoisyWalk, lambda _: random.gauss(0.0, 1.0))
draws_both = partial(_NoisyWalk, lambda _: np.random.normal(0.0, random.random()))
