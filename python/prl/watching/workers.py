"""Divides the time of a vector step in subprocesses by what its workers did meanwhile.

With the workers' times d_i in a step of T seconds, and c cores:

    environments = max(mean d_i, their CPU time / c)
    waiting      = max d_i - environments           for the slowest worker
    vector       = the rest of T                    messages, pickling and wrappers

A worker keeps its accounts in a file that all processes map, at a place that its process id gives.
"""

from __future__ import annotations

import functools
import mmap
import os
from collections.abc import Sequence
from typing import Any

from prl.watching.clock import (
    ACCOUNTS,
    BLOCKED,
    COMPUTING,
    IN_WORKERS,
    RENDERING,
    RESETS,
    SAMPLED,
    STEPS,
    VECTOR,
    WAITING,
    WAITING_FOR_RESETS,
)
from prl.watching.setting import setting

_PLACES, _DOUBLES = 1 << 15, 16


@functools.cache
def _table() -> Any:
    descriptor = os.open(os.path.join(setting().folder, "workers"), os.O_RDWR | os.O_CREAT, 0o600)
    try:
        os.ftruncate(descriptor, _PLACES * _DOUBLES * 8)
        return memoryview(mmap.mmap(descriptor, 0)).cast("d")
    finally:
        os.close(descriptor)


def accounts_of(process: int) -> Any:
    first = process % _PLACES * _DOUBLES
    return _table()[first : first + len(ACCOUNTS)]


class Workers:
    def __init__(self, processes: Sequence[int]) -> None:
        self._accounts = [accounts_of(process) for process in processes]
        self._cores = setting().cores
        self._computing = 1.0
        self.catch_up()

    def catch_up(self) -> None:
        """Notes the workers' times so far, so that they are charged to no later step."""
        self._seen = [(own[STEPS], own[RESETS], own[RENDERING]) for own in self._accounts]

    def copy_samples(self, seconds: Any) -> None:
        for account in (SAMPLED, COMPUTING, BLOCKED):
            seconds[account] = sum(own[account] for own in self._accounts)
        self._computing = seconds[COMPUTING] / seconds[SAMPLED] if seconds[SAMPLED] else 1.0

    def divide(self, seconds: Any, wall: float) -> None:
        """Moves the workers' part of a step's `wall` seconds out of the vector environment's account."""
        before = self._seen
        self.catch_up()
        steps = resets = rendering = slowest = slowest_reset = 0.0
        for (a, b, c), (a0, b0, c0) in zip(self._seen, before, strict=True):
            steps, resets, rendering, own = (
                steps + a - a0,
                resets + b - b0,
                rendering + c - c0,
                a + b + c - a0 - b0 - c0,
            )
            if own > slowest:
                slowest, slowest_reset = own, b - b0
        if not slowest:
            return
        whole = steps + resets + rendering
        working = min(wall, whole * max(1 / len(before), self._computing / self._cores))
        waiting = max(0.0, min(wall, slowest) - working)
        seconds[STEPS] += working * steps / whole
        seconds[RESETS] += working * resets / whole
        seconds[RENDERING] += working * rendering / whole
        seconds[WAITING] += waiting
        seconds[VECTOR] -= working + waiting
        seconds[WAITING_FOR_RESETS] += waiting * slowest_reset / slowest
        seconds[IN_WORKERS] += whole
