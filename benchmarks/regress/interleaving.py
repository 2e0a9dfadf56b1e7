"""Measures base and head in turns, A B B A A B .., each time in a fresh process, and keeps a time a benchmark and
round.

A round goes through all programs; of each, both sides run next to each other, so that a machine that drifts takes
both along. Which goes first changes from round to round: what the first leaves behind (a warm cache, a raised clock)
then helps both alike.

Of the repetitions in a process the fastest counts (benchmarks/repetitions.py). What takes longer than the disturbances
that they are for runs once: it has its share of them.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import groupby

from benchmarks.programs import Benchmark, BenchmarkError, launches, run_launch
from benchmarks.repetitions import REPETITIONS, fastest, repeated
from benchmarks.table import SECONDS, short_name
from prl.measuring.series import Series, order_of_pass

_TIMEOUT_SECONDS = 600.0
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


def launch(benchmarks: Sequence[Benchmark], min_time_seconds: float, repetitions: int) -> Times:
    """The repetitions share the time. Raises BenchmarkError, also where one of the benchmarks is missing from what the
    program wrote."""
    options = repeated(benchmarks, repetitions, min_time_seconds / repetitions)
    results = fastest(run_launch(benchmarks, options, _TIMEOUT_SECONDS)["benchmarks"], seconds_of)
    times = {short_name(str(result["name"])): seconds_of(result) for result in results}
    for benchmark in benchmarks:
        if not times.get(short_name(benchmark.name), 0.0) > 0.0:
            raise BenchmarkError(f"{benchmark.program} gave no time for {short_name(benchmark.name)}")
    return times


def run_rounds(sides: Sides, rounds: int, min_time_seconds: float) -> Iterator[dict[str, list[float]]]:
    """Yields each round's seconds by benchmark: [base, head], or [head] without a base. Raises BenchmarkError."""
    groups = {side: groups_of(own) for side, own in (("base", sides.base), ("head", sides.head)) if own}
    repetitions = [1 if group[0].ranks else REPETITIONS for group in groups["head"]]

    def take(position: int, side: str, _: int) -> Times:
        return launch(groups[side][position], min_time_seconds, repetitions[position])

    programs = [Series(partial(take, position)) for position in range(len(repetitions))]
    for index in range(rounds):
        taken: dict[str, dict[str, float]] = {side: {} for side in groups}
        for position, series in enumerate(programs):
            series.run_pass(groups)
            for side in order_of_pass(list(groups), index):
                taken[side].update(times := series.by_pass[side][index])
            if max(times.values()) > REPETITIONS * min_time_seconds:
                repetitions[position] = 1
        yield {name: [own[name] for own in taken.values()] for name in sides.names}


def measure(
    sides: Sides, rounds: int, min_time_seconds: float, tell: Callable[[int, float], None] = lambda *_: None
) -> dict[str, list[list[float]]]:
    """All rounds' seconds by benchmark. `tell` gets the rounds that are done and the seconds that they took."""
    samples: dict[str, list[list[float]]] = {name: [] for name in sides.names}
    started = time.monotonic()
    for index, taken in enumerate(run_rounds(sides, rounds, min_time_seconds), 1):
        for name, seconds in taken.items():
            samples[name].append(seconds)
        tell(index, time.monotonic() - started)
    return samples
