"""What the scripts of cases.py import: CartPole-v1 with a planted cost, and a clock of their own."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from typing import Any

import gymnasium
import numpy as np

from prl.measuring import turns

TIMED = "--timed"
_RARE = 0.05


def compute(seconds: float) -> None:
    end = time.thread_time() + seconds
    while time.thread_time() < end:
        pass


class Planted(gymnasium.Wrapper[Any, Any, Any, Any]):
    """CartPole-v1 with costs in seconds. `rarely` blocks one step in twenty; `matrix` is a size for BLAS."""

    def __init__(self, **costs: float) -> None:
        super().__init__(gymnasium.make("CartPole-v1", render_mode="rgb_array" if "renders" in costs else None))
        self._costs, self._matrix = costs, np.ones((int(costs.get("matrix", 0)),) * 2)

    def _pay(self, name: str, how: Callable[[float], Any]) -> None:
        if name in self._costs:
            how(self._costs[name])

    def step(self, action: Any) -> Any:
        self._pay("computes", compute)
        self._pay("blocks", time.sleep)
        self._pay("rarely", lambda seconds: time.sleep(seconds * (self.np_random.random() < _RARE)))
        self._pay("matrix", lambda _: self._matrix @ self._matrix)
        self._pay("renders", lambda _: self.render())
        return self.env.step(action)

    def reset(self, **keywords: Any) -> Any:
        self._pay("resets", compute)
        return self.env.reset(**keywords)


class Stopwatch:
    """With --timed, times the measuring engine's jobs, each a number of iterations. A race needs them for itself."""

    def __init__(self) -> None:
        self._jobs = turns.jobs() if TIMED in sys.argv else None
        self._left, self._begin = 0, 0.0

    def end_iteration(self) -> None:
        self._left -= 1
        if self._jobs is None or self._left > 0:
            return
        if self._begin:
            turns.answer(time.perf_counter() - self._begin)
        if (job := next(self._jobs, None)) is None:
            raise SystemExit
        self._left, self._begin = job, time.perf_counter()
