"""Clocks for another library's training rounds."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path
from typing import Any, ClassVar, TypeVar

STEPS_PER_ROUND = 2048  # as in document D4's settings
_Result = TypeVar("_Result")


def seconds_since_start() -> float:
    """The seconds since this process started, imports included."""
    started_ticks = int(Path("/proc/self/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[19])
    return time.clock_gettime(time.CLOCK_BOOTTIME) - started_ticks / os.sysconf("SC_CLK_TCK")


class TrainingClock:
    """A clock of training time that starts when it is made, at the beginning of the first round."""

    def __init__(self) -> None:
        self.start_up_seconds = seconds_since_start()
        self._begin = time.perf_counter()
        self._standing_seconds = 0.0

    def seconds(self) -> float:
        return time.perf_counter() - self._begin - self._standing_seconds

    def stand_still_for(self, work: Callable[[], _Result]) -> _Result:
        begin = time.perf_counter()
        result = work()
        self._standing_seconds += time.perf_counter() - begin
        return result


class CountedRounds:
    """Times every round except the first."""

    # A warm peer waits in this callback for its next turn, with the clock stopped. It is passed the round's seconds.
    after_round: ClassVar[Callable[[float | None], None] | None] = None

    def __init__(self) -> None:
        self._clock = TrainingClock()
        self._ends: list[float] = []
        self.phases = {"environments": 0.0, "learning": 0.0}  # the rest is inference and bookkeeping

    def end_round(self) -> None:
        self._ends.append(self._clock.seconds())
        if wait := CountedRounds.after_round:
            self._clock.stand_still_for(lambda: wait(self._ends[-1] - self._ends[-2] if self._ends[1:] else None))

    @property
    def seconds(self) -> float:
        return self._ends[-1] - self._ends[0] if self._ends else 0.0

    def timed(self, phase: str, work: Callable[..., Any], *arguments: Any, **keywords: Any) -> Any:
        begin = time.perf_counter()
        result = work(*arguments, **keywords)
        if self._ends:
            self.phases[phase] += time.perf_counter() - begin
        return result

    def document(self) -> dict[str, Any]:
        return {
            "steps_per_round": STEPS_PER_ROUND,
            "round_seconds": [later - earlier for earlier, later in pairwise(self._ends)],
            "start_up_seconds": self._clock.start_up_seconds,
        }
