"""Measures base and head in turns, A B B A A B .., each time in a fresh process, and keeps a time a benchmark and
round.

A round goes through all programs; of each, both sides run next to each other, so that a machine that drifts takes
both along. Which goes first changes from round to round: what the first leaves behind (a warm cache, a raised clock)
then helps both alike.

Of the repetitions in a process the fastest counts (prl/bench/results.py). What takes longer than the disturbances
that they are for runs once: it has its share of them.
"""

from __future__ import annotations

import re
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import Any

from benchmarks.regress.footprint import START_UP, start_up_seconds
from benchmarks.regress.verdicts import FAILED, NEW, NOT_RUN, Finding
from prl.bench.options import REPETITIONS
from prl.bench.programs import Benchmark, launches, repeated, run_launch
from prl.bench.results import SECONDS, fastest, short_name, was_not_run
from prl.launcher import BenchmarkError
from prl.measuring.series import order_of_pass

_TIMEOUT_SECONDS = 600.0
# Once a launch has timed a row, later ones get a multiple of its duration on top of the least limit.
_LEAST_TIMEOUT_SECONDS = 30.0
_TIMEOUT_FACTOR = 20
_RETRIES_OF_THE_BASE = 2
# Google Benchmark's names say so where wall time decides: of several threads, or where the benchmark times itself.
_WALL_TIME = re.compile(r"/(real_time|manual_time)(/|$)")
# Which of those are the work of the measuring thread alone all the same, by the suite's own names. Whole rounds are not,
# serial ones neither: a child process has them (benchmarks/micro/support/isolated_rounds.hpp), whose CPU time nobody here sees.
_ONE_THREAD = re.compile(r"/threads:1(/|$)|^tabular/\w+/serial/")

Times = Mapping[str, float]  # seconds of an iteration, by short name


@dataclass(frozen=True)
class Sides:
    """The same names, in the same order, in the programs of both; `base` is empty where a record stands for it."""

    base: Sequence[Benchmark]
    head: Sequence[Benchmark]

    @property
    def names(self) -> list[str]:
        return [short_name(benchmark.name) for benchmark in self.head]

    def only(self, names: Sequence[str]) -> Sides:
        wanted = set(names)
        return Sides(*([b for b in side if short_name(b.name) in wanted] for side in (self.base, self.head)))


def groups_of(benchmarks: Sequence[Benchmark]) -> list[list[Benchmark]]:
    """What runs in a process together."""
    return [launch for _, group in groupby(benchmarks, key=lambda b: b.program) for launch in launches(list(group))]


def sides_in_turn(index: int) -> tuple[str, str]:
    first, second = order_of_pass(("base", "head"), index)
    return first, second


def seconds_of(result: dict[str, object]) -> float:
    """Of an iteration. CPU time where the measuring thread does all the work: what else runs then disturbs it less."""
    name = str(result["name"])
    if result.get("error_occurred"):
        raise BenchmarkError(f"{short_name(name)}: {result.get('error_message')}")
    clock = "real_time" if _WALL_TIME.search(name) and not _ONE_THREAD.search(name) else "cpu_time"
    return float(str(result[clock])) * SECONDS[str(result["time_unit"])]


def _judged_seconds(result: dict[str, Any]) -> float:
    """Never less than the wall time, since a change can make any code wait."""
    return max(seconds_of(result), float(result["real_time"]) * SECONDS[result["time_unit"]])


def _results(
    benchmarks: Sequence[Benchmark], min_time_seconds: float, repetitions: int, timeout_seconds: float
) -> dict[str, float | Finding]:
    results: dict[str, float | Finding] = {}
    if benchmarks[0].name in START_UP:
        for row in benchmarks:
            seconds = [start_up_seconds(row.program, row.name)]
            while len(seconds) < repetitions and sum(seconds) < min_time_seconds:
                seconds.append(start_up_seconds(row.program, row.name))
            results[row.name] = min(seconds)
        return results
    options = repeated(benchmarks, repetitions, min_time_seconds / repetitions)
    for result in fastest(run_launch(benchmarks, options, timeout_seconds)["benchmarks"], _judged_seconds):
        name = short_name(str(result["name"]))
        if result.get("error_occurred"):
            why = str(result.get("error_message")).removeprefix(f"{NOT_RUN}: ")
            results[name] = Finding(name, NOT_RUN if was_not_run(result) else FAILED, why)
        elif _judged_seconds(result) > 0:
            results[name] = _judged_seconds(result)
        else:
            results[name] = Finding(name, FAILED, "it gave no time")
    return results


def _try_launch(
    benchmarks: Sequence[Benchmark], min_time_seconds: float, repetitions: int, timeout_seconds: float
) -> dict[str, float | Finding]:
    """Each row's seconds, or why it has none. After a crash each row runs alone, to find the one that caused it."""
    try:
        return _results(benchmarks, min_time_seconds, repetitions, timeout_seconds)
    except BenchmarkError as error:
        print(f"regress: a launch failed: {error}", flush=True)
        crashed = [Finding(short_name(benchmark.name), FAILED, str(error)) for benchmark in benchmarks]
    results: dict[str, float | Finding] = {}
    if len(benchmarks) > 1:
        for benchmark in benchmarks:
            results |= _try_launch([benchmark], min_time_seconds, repetitions, timeout_seconds)
    if any(isinstance(result, Finding) and result.verdict == FAILED for result in results.values()):
        return results
    return {finding.name: finding for finding in crashed}


def launch(benchmarks: Sequence[Benchmark], min_time_seconds: float, repetitions: int) -> Times:
    """The repetitions share the time. Raises BenchmarkError where a benchmark gives none."""
    times = {}
    for name, result in _results(benchmarks, min_time_seconds, repetitions, _TIMEOUT_SECONDS).items():
        if isinstance(result, Finding):
            raise BenchmarkError(f"{name}: {result.detail}")
        times[name] = result
    return times


def _why_unpaired(base: float | Finding | None, head: float | Finding) -> Finding | None:
    if isinstance(head, Finding):
        if head.verdict == FAILED:
            in_both = isinstance(base, Finding) and base.verdict == FAILED
            return Finding(head.name, FAILED, f"in {'base and head' if in_both else 'head'}: {head.detail}")
        return head if isinstance(base, Finding) else Finding(head.name, FAILED, f"only the base runs it: {head.detail}")
    if isinstance(base, Finding):
        return Finding(base.name, NEW, f"{base.verdict} in the base: {base.detail}")
    return None


class Turns:
    """Takes rounds of any of the rows. A row that one side cannot time goes to `unpaired`, and the others go on."""

    def __init__(self, sides: Sides, min_time_seconds: float):
        self.unpaired: list[Finding] = []
        self._sides = sides
        self._min_time_seconds = min_time_seconds
        self._rounds = 0
        self._timeouts: dict[str, float] = {}
        # The MPI rounds of older commits cannot be repeated in a process.
        self._run_once = {short_name(benchmark.name) for benchmark in sides.head if benchmark.ranks}

    def take(self, names: Sequence[str]) -> dict[str, list[float]]:
        """One round's seconds by benchmark: [base, head], or [head] without a base."""
        taken: dict[str, list[float]] = {}
        for group in groups_of(self._sides.only(names).head):
            taken |= self._take_group(self._sides.only([short_name(benchmark.name) for benchmark in group]))
        self._rounds += 1
        return taken

    def _launch(self, benchmarks: Sequence[Benchmark], repetitions: int) -> dict[str, float | Finding]:
        if not benchmarks:
            return {}
        timeout = max(self._timeouts.get(short_name(row.name), _TIMEOUT_SECONDS) for row in benchmarks)
        started = time.monotonic()
        results = _try_launch(benchmarks, self._min_time_seconds, repetitions, timeout)
        scaled = _LEAST_TIMEOUT_SECONDS + _TIMEOUT_FACTOR * (time.monotonic() - started)
        for name, result in results.items():
            if not isinstance(result, Finding):
                self._timeouts.setdefault(name, min(scaled, _TIMEOUT_SECONDS))
        return results

    def _take_group(self, group: Sides) -> dict[str, list[float]]:
        repetitions = 1 if self._run_once.intersection(group.names) else REPETITIONS
        results = {}
        for side in sides_in_turn(self._rounds):
            benchmarks = group.base if side == "base" else group.head
            results[side] = self._launch(benchmarks, repetitions)
        timed_in_head = [name for name in group.names if not isinstance(results["head"][name], Finding)]
        for _ in range(_RETRIES_OF_THE_BASE):
            missing = [name for name in timed_in_head if isinstance(results["base"].get(name), Finding)]
            results["base"] |= self._launch(group.only(missing).base, repetitions)
        taken: dict[str, list[float]] = {}
        for name in group.names:
            pair = results["base"].get(name), results["head"][name]
            if finding := _why_unpaired(*pair):
                self.unpaired.append(finding)
                continue
            taken[name] = [seconds for seconds in pair if isinstance(seconds, float)]
            if name not in START_UP and max(taken[name]) > REPETITIONS * self._min_time_seconds:
                self._run_once.add(name)
        return taken
