"""Chooses how each row is paired (pairing.py), and turns a pair of launches into one sample.

A row of one thread is compared by its CPU time in a duet. CPU time does not show a sleep or a lock, so each side also
runs alone, which gives its wall time per CPU second (waiting.py). Where neither side waits, that is measured only now
and then. Other rows take short turns, and a program that cannot pause is launched after the other (interleaving.py).

Short repetitions miss an occasional stall, and a round's repetition even starts a new training, which may never get as
far as its first stall. LongTurns therefore takes one long repetition of each side, whose mean includes the stalls.
Stalls may come at random, so it measures both sides alone in every round. Rounds are judged by their median, which
shows only stalls that most rounds contain. So a side whose waiting varies between rounds gets much longer runs alone.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Mapping, Sequence
from statistics import fmean, median

from benchmarks.regress.footprint import START_UP
from benchmarks.regress.interleaving import Sides, Turns, sides_in_turn
from benchmarks.regress.pairing import Repetitions, SideFailedError, measured_repetitions, run_duet, run_in_turns
from benchmarks.regress.verdicts import FAILED, Finding
from benchmarks.regress.waiting import WaitingWatch
from prl.bench.options import REPETITIONS
from prl.bench.programs import Benchmark, run_launch
from prl.bench.results import SECONDS
from prl.launcher import BenchmarkError

_TIMED_BY_THE_WALL = re.compile(r"/(real_time|manual_time)(/|$)")
_NAMES_ONE_THREAD = re.compile(r"/(threads:1|cores:1|serial)(/|$)")
_PAIRED_REPETITIONS = 4
_NOTABLE_WAITING = 1.01
_ROUNDS_BETWEEN_SOLOS = 10
# A row of the base that waits longer mostly sleeps, or works in a process whose CPU time is not reported.
_MOST_WAITING_OF_A_DUET = 5.0
# Programs that take this long to start drift apart meanwhile, so their timed parts must be longer to overlap.
_SLOW_START_SECONDS = 0.25
# A long repetition lasts this many times --min-time. By default, that holds three stalls that come every 100 ms.
LONG_FACTOR = 6
_LONG_TIMEOUT_SECONDS = 120.0
# A side stalls at random if its wall time per CPU second changes by this factor between two rounds.
_UNSTEADY_WAITING = 1.1
# The runs alone of such a side then last this many times as long. By default, that is over three seconds.
_UNSTEADY_FACTOR = 8


def _seconds(results: Repetitions, clock: str) -> list[float]:
    return [result[clock] * SECONDS[result["time_unit"]] for result in results]


def _pair_from_ratio(head: Sequence[float], ratio: float) -> list[float]:
    """The seconds of base and head. Head gets its fastest repetition, and the base's time follows from the ratio."""
    return [min(head) / ratio, min(head)]


def _has_one_thread(row: Benchmark) -> bool:
    return not row.ranks and (not _TIMED_BY_THE_WALL.search(row.name) or bool(_NAMES_ONE_THREAD.search(row.name)))


class PairedTurns(Turns):
    def __init__(self, sides: Sides, min_time_seconds: float) -> None:
        super().__init__(sides, min_time_seconds)
        self._wall_per_cpu: dict[str, dict[str, float]] = {}  # by row and side
        self._duets = {name for name, row in zip(sides.names, sides.head, strict=True) if _has_one_thread(row)}
        self._launched_in_turn = set(START_UP)
        self._repetitions: dict[str, int] = {}

    def take(self, names: Sequence[str]) -> dict[str, list[float]]:
        if self._rounds == 0 and not self._repetitions:
            # A round of plain launches finds the rows that cannot run, and how long the others take.
            for name, seconds in super().take(names).items():
                fitting = round(2 * self._min_time_seconds / max(seconds))
                self._repetitions[name] = min(_PAIRED_REPETITIONS, max(1, fitting))
            names = list(self._repetitions)
        taken = {}
        for name in names:
            if name not in self._launched_in_turn and (pair := self._take_pair(name)):
                taken[name] = pair
        return taken | super().take([name for name in names if name in self._launched_in_turn])

    def _options(self, name: str) -> list[str]:
        least_seconds = self._min_time_seconds / REPETITIONS
        return [f"--benchmark_min_time={least_seconds}", f"--benchmark_repetitions={self._repetitions[name]}"]

    def _solo_options(self, name: str, side: str) -> list[str]:
        return self._options(name)

    def _take_pair(self, name: str) -> list[float]:
        """The seconds of base and head. There are none if head has failed, or the row needs plain launches."""
        both = self._sides.only([name])
        rows = {side: getattr(both, side)[0] for side in sides_in_turn(self._rounds)}
        try:
            if name in self._duets:
                self._measure_waiting(name, rows)
            if name in self._duets:
                return self._duet(name, rows)
            return self._short_turns(name, rows)
        except SideFailedError as error:
            if error.side == "head":
                self.unpaired.append(Finding(name, FAILED, f"in head: {error}"))
            else:
                self._launched_in_turn.add(name)
            return []

    def _solo(self, name: str, side: str, row: Benchmark) -> float:
        """Runs one side alone, and returns its wall time per CPU second."""
        started = time.monotonic()
        watch = WaitingWatch(self._timeouts[name])
        try:
            document = run_launch([row], self._solo_options(name, side), self._timeouts[name], watch.await_end)
        except BenchmarkError as error:
            raise SideFailedError(side, str(error)) from error
        results = measured_repetitions(side, document)
        starts_slowly = time.monotonic() - started > _SLOW_START_SECONDS + 2 * self._min_time_seconds
        if starts_slowly and self._repetitions[name] == _PAIRED_REPETITIONS:
            self._repetitions[name] *= 2
        return self._waiting_of(watch, results)

    def _waiting_of(self, watch: WaitingWatch, results: Repetitions) -> float:
        return watch.wall_per_cpu(results)

    def _needs_solos(self, known: Mapping[str, float]) -> bool:
        return max(known.values()) >= _NOTABLE_WAITING or self._rounds % _ROUNDS_BETWEEN_SOLOS == 0

    def _measure_waiting(self, name: str, rows: Mapping[str, Benchmark]) -> None:
        known = self._wall_per_cpu.get(name)
        if known and not self._needs_solos(known):
            return
        self._wall_per_cpu[name] = {side: self._solo(name, side, row) for side, row in rows.items()}
        if not known and self._wall_per_cpu[name]["base"] > _MOST_WAITING_OF_A_DUET:
            self._duets.remove(name)

    def _duet(self, name: str, rows: Mapping[str, Benchmark]) -> list[float]:
        cpus = sorted(os.sched_getaffinity(0))
        cpu = cpus[self._rounds // 2 % len(cpus)]
        results = run_duet(rows, self._options(name), cpu, self._timeouts[name])
        seconds = {}
        for side, wall_per_cpu in self._wall_per_cpu[name].items():
            seconds[side] = [wall_per_cpu * cpu_seconds for cpu_seconds in _seconds(results[side], "cpu_time")]
        return _pair_from_ratio(seconds["head"], fmean(seconds["head"]) / fmean(seconds["base"]))

    def _short_turns(self, name: str, rows: Mapping[str, Benchmark]) -> list[float]:
        results = run_in_turns(rows, self._options(name), self._timeouts[name])
        if not results:
            self._launched_in_turn.add(name)
            return []
        base = _seconds(results["base"], "real_time")
        head = _seconds(results["head"], "real_time")
        ratio = median(after / before for before, after in zip(base, head, strict=True))
        return _pair_from_ratio(head, ratio)


class LongTurns(PairedTurns):
    """Takes pairs of one long repetition each, for rows that are known to run on both sides."""

    def __init__(self, sides: Sides, min_time_seconds: float) -> None:
        super().__init__(sides, LONG_FACTOR * min_time_seconds)
        self._repetitions = dict.fromkeys(sides.names, 1)
        self._run_once = set(sides.names)
        self._timeouts = dict.fromkeys(sides.names, _LONG_TIMEOUT_SECONDS * max(1.0, self._min_time_seconds))
        self._unsteady: set[tuple[str, str]] = set()  # of row and side

    def _options(self, name: str, factor: int = 1) -> list[str]:
        return [f"--benchmark_min_time={factor * self._min_time_seconds}", "--benchmark_repetitions=1"]

    def _solo_options(self, name: str, side: str) -> list[str]:
        return self._options(name, _UNSTEADY_FACTOR if (name, side) in self._unsteady else 1)

    def _needs_solos(self, known: Mapping[str, float]) -> bool:
        return True

    def _measure_waiting(self, name: str, rows: Mapping[str, Benchmark]) -> None:
        earlier = self._wall_per_cpu.get(name, {})
        super()._measure_waiting(name, rows)
        for side, before in earlier.items():
            lower, higher = sorted((before, self._wall_per_cpu[name][side]))
            if higher > _UNSTEADY_WAITING * lower:
                self._unsteady.add((name, side))

    def _waiting_of(self, watch: WaitingWatch, results: Repetitions) -> float:
        # The allowance for a forking row's context switches is not exact, and a few stalls could hide in it.
        return watch.wall_per_cpu(results, excuses_forks=False)
