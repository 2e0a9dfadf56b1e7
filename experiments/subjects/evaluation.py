"""The mean return of a subject's policy: episodes side by side, from the same start states at every evaluation."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import gymnasium
import numpy
from numpy.typing import NDArray

_SEED = 1_000_000


class Evaluation:
    def __init__(
        self,
        environment: str,
        act: Callable[[NDArray[Any]], NDArray[Any]],
        episodes: int,
        seed: int = _SEED,
    ):
        """`act` takes one row of observations per environment and returns their actions."""
        self._act, self._episodes, self._seed = act, episodes, seed
        self._batch = gymnasium.vector.SyncVectorEnv([lambda: gymnasium.make(environment)] * episodes)

    def __call__(self) -> float:
        observations, _ = self._batch.reset(seed=self._seed)
        returns = numpy.zeros(self._episodes)
        running = numpy.ones(self._episodes, bool)
        while running.any():
            observations, rewards, terminated, truncated, _ = self._batch.step(self._act(observations))
            returns += running * rewards
            running &= ~(terminated | truncated)
        return float(returns.mean())
