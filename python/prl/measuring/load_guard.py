"""Keeps other programs out of timings: waits for a quiet moment, and times again what was disturbed.

A timing is disturbed if other programs took a part of the cores that it needs (machine_load.py). The guard waits only
after it has seen such load, so it costs an idle machine no time. Waits and discarded timings use up its patience, and
quiet time restores it. So it outlasts a program that is busy now and then, and soon gives up beside one that never
rests. Its callers then mark the figure, which decides nothing.
"""

from __future__ import annotations

import math
import os
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from prl.machine_load import TimingWatch, Usage

IGNORING_VARIABLE = "PRL_IGNORE_LOAD"
# Tests run side by side, and their results must not depend on that.
ASSUMING_VARIABLE = "PRL_ASSUME_QUIET"
DISTURBED = "disturbed"
DISTURBED_WARNING = "Other programs disturbed some timings of this run, and those decide nothing."
MOST_REPEATS = 3
# Synchronous workers all wait for the one that shares its core, so the limit does not grow with their number.
_MOST_LOST_CORES = 0.1
# A host takes a little from every virtual machine, and more from modes whose threads often sleep and wake.
_MOST_STEAL = 0.2
_LEAST_LOST_SECONDS = 0.025  # an idle system's services take less at a time
_MOST_LOST_SHARE = 0.03  # of a launch's timed seconds, in its disturbed turns
_LOOK_SECONDS = 0.25
_FIRST_PATIENCE_SECONDS = 20.0
_MOST_PATIENCE_SECONDS = 60.0
_PATIENCE_OF_A_QUIET_SECOND = 2.0
_WAITING_SHARE = 1 / 3  # of the time that is left, for a single wait
_REPEAT_MARGIN = 1.25  # a repeat may be slower than the timing that it replaces
_MOST_NAMES = 3
_HOST = "the virtual machine's host"
_UNSEEN = "processes that prl cannot see"

SecondsLeft = Callable[[], float]


def ignores_load() -> bool:
    """Whether the user wants no waiting, and no failure for want of a quiet moment. Figures keep their marks."""
    return os.environ.get(IGNORING_VARIABLE, "") not in ("", "0")


def busiest(programs: Iterable[str]) -> str:
    """The names that come most often."""
    return ", ".join(name for name, _ in Counter(programs).most_common(_MOST_NAMES))


def disturbed_text(programs: Iterable[str]) -> str:
    return f"{DISTURBED} by other programs: {busiest(programs)}"


def status_without_quiet(programs: Iterable[str]) -> int:
    """Ends a command that got no quiet comparison at all: says why, and returns its exit status."""
    if ignores_load():
        return 0
    print(
        f"prl: no comparison could be timed quietly, because other programs were busy: {busiest(programs)}.\n"
        f"Repeat the command when they have ended. With {IGNORING_VARIABLE}=1, prl neither waits nor fails for this.",
        file=sys.stderr,
    )
    return 1


@dataclass(frozen=True)
class Timing[Result]:
    """A result, and what other programs did while it was timed."""

    result: Result
    usage: Usage
    lost_seconds: float  # also if they were too few to call it disturbed
    disturbed_by: tuple[str, ...]

    @property
    def needs_repeat(self) -> bool:
        return bool(self.disturbed_by) and not ignores_load()


def _seconds_lost_to_programs(usage: Usage, cores: int) -> float:
    lost_cores = usage.lost_cores(cores)
    return min(1.0, lost_cores) * usage.seconds if lost_cores > _MOST_LOST_CORES else 0.0


def _disturbers(seconds: float, lost_seconds: float, stolen_seconds: float, programs: Sequence[str]) -> tuple[str, ...]:
    if os.environ.get(ASSUMING_VARIABLE):
        return ()
    if lost_seconds > max(_MOST_LOST_CORES * seconds, _LEAST_LOST_SECONDS):
        return tuple(programs[:_MOST_NAMES]) or (_UNSEEN,)
    return (_HOST,) if stolen_seconds > max(_MOST_STEAL * seconds, _LEAST_LOST_SECONDS) else ()


def _judged[Result](result: Result, usage: Usage, cores: int) -> Timing[Result]:
    lost_seconds = _seconds_lost_to_programs(usage, usage.needed_cores(cores))
    stolen_seconds = usage.steal * usage.seconds
    names = _disturbers(usage.seconds, lost_seconds, stolen_seconds, usage.programs)
    return Timing(result, usage, stolen_seconds if names == (_HOST,) else lost_seconds, names)


def disturbers_of_turns(turns: Iterable[Timing[Any]]) -> list[str]:
    """The programs that have disturbed a launch, unless they took only a small share of its time."""
    timings = sorted(turns, key=lambda timing: timing.lost_seconds, reverse=True)
    seconds = sum(timing.usage.seconds for timing in timings)
    if sum(timing.lost_seconds for timing in timings if timing.disturbed_by) > _MOST_LOST_SHARE * seconds:
        return list(dict.fromkeys(name for timing in timings for name in timing.disturbed_by))
    # A short turn loses too little to be judged by itself, so the turns are also judged as one timing.
    lost_seconds = sum(timing.lost_seconds for timing in timings)
    stolen_seconds = sum(timing.usage.steal * timing.usage.seconds for timing in timings)
    programs = dict.fromkeys(name for timing in timings if timing.lost_seconds for name in timing.usage.programs)
    return list(_disturbers(seconds, lost_seconds, stolen_seconds, list(programs)))


def _unlimited() -> float:
    return math.inf


class LoadGuard:
    """`cores` is always the number of threads that the timed program keeps busy, as far as its options tell."""

    def __init__(self) -> None:
        self._latest: Usage | None = None
        # Each number of cores has its own patience, so that rows which need the whole machine cannot use it all up.
        self._patience: dict[int, float] = {}
        self._has_announced = False

    def _patience_of(self, cores: int) -> float:
        return self._patience.setdefault(min(cores, len(os.sched_getaffinity(0))), _FIRST_PATIENCE_SECONDS)

    def _spend(self, cores: int, seconds: float) -> None:
        self._patience[min(cores, len(os.sched_getaffinity(0)))] = max(0.0, self._patience_of(cores) - seconds)

    def _earn(self, usage: Usage) -> None:
        for cores, seconds in self._patience.items():
            if not _seconds_lost_to_programs(usage, cores):
                earned = _PATIENCE_OF_A_QUIET_SECOND * usage.seconds
                self._patience[cores] = min(_MOST_PATIENCE_SECONDS, seconds + earned)

    def _announce(self, usage: Usage) -> None:
        """A single look is not worth a line."""
        if not self._has_announced:
            self._has_announced = True
            programs = busiest(usage.programs) or _UNSEEN
            print(f"prl: waiting whenever other programs are busy: {programs}", file=sys.stderr, flush=True)

    def is_quiet(self, cores: int) -> bool:
        """Whether other programs left so many cores free at the latest reading."""
        return not self._latest or _seconds_lost_to_programs(self._latest, cores) <= _LEAST_LOST_SECONDS

    def wait(self, cores: int, seconds_left: SecondsLeft = _unlimited) -> bool:
        """Waits until other programs leave so many cores free. Returns False if it gives up."""
        has_looked = False
        allowed_seconds = _WAITING_SHARE * seconds_left()
        while self._latest and not self.is_quiet(cores):
            if ignores_load() or self._patience_of(cores) <= 0:
                return False
            if allowed_seconds < _LOOK_SECONDS:
                # Further waits would use up the budget, and leave no time for the runs whose digests are checked.
                if has_looked:
                    self._spend(cores, math.inf)
                return False
            if has_looked:
                self._announce(self._latest)
            watch = TimingWatch()
            time.sleep(_LOOK_SECONDS)
            self._latest = watch.usage()
            self._spend(cores, self._latest.seconds)
            allowed_seconds -= self._latest.seconds
            has_looked = True
        return True

    def may_repeat(self, cores: int, seconds: float, seconds_left: SecondsLeft = _unlimited) -> bool:
        """Waits for a quiet moment, and says whether a disturbed timing of so many seconds is to be taken again."""

        def spare_seconds() -> float:
            return seconds_left() - _REPEAT_MARGIN * seconds

        if not self.wait(cores, spare_seconds) or self._patience_of(cores) <= 0 or spare_seconds() <= 0:
            return False
        self._spend(cores, seconds)
        return True

    def once[Result](
        self,
        take: Callable[[], Result],
        cores: int,
        seconds_left: SecondsLeft = _unlimited,
        awaits_children: bool = True,
    ) -> Timing[Result]:
        """Calls `take` at a quiet moment if one comes. For `awaits_children`, see TimingWatch.usage()."""
        self._patience_of(cores)
        self.wait(cores, seconds_left)
        watch = TimingWatch()
        try:
            result = take()
        finally:
            self._latest = watch.usage(awaits_children)
        timing = _judged(result, self._latest, cores)
        if not timing.disturbed_by:
            self._earn(self._latest)
        return timing

    def until_quiet[Result](
        self,
        take: Callable[[], Result],
        cores: int,
        seconds_left: SecondsLeft = _unlimited,
        awaits_children: bool = True,
        has_figure: Callable[[Result], bool] = lambda _: True,
    ) -> Timing[Result]:
        """Calls `take` until nothing has disturbed it, or until the patience or the time ends."""
        timing = self.once(take, cores, seconds_left, awaits_children)
        for _ in range(MOST_REPEATS):
            if not (timing.needs_repeat and has_figure(timing.result)):
                break
            if not self.may_repeat(cores, timing.usage.seconds, seconds_left):
                break
            timing = self.once(take, cores, seconds_left, awaits_children)
        return timing


# All timings of a command share one machine, and so one guard. Tests replace it: write `load_guard.GUARD`.
GUARD = LoadGuard()
