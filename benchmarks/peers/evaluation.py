"""The evaluation of a peer's policy, with as many episodes as the suite's own runs get."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from numpy.typing import NDArray

from benchmarks.peers.training import EVALUATION_EPISODES
from experiments.subjects import evaluation


class Evaluation(evaluation.Evaluation):
    def __init__(self, environment: str, act: Callable[[NDArray[Any]], NDArray[Any]]):
        super().__init__(environment, act, EVALUATION_EPISODES)
