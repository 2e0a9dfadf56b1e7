"""Measures the parts in passes. A pass launches every row once, together with the rows that it is compared with.

The rows of one launch alternate at random, and whole rounds take turns with their serial row (serial_turns.py). Rows
that cannot share a launch, such as those with and without MPI, follow each other within seconds. So do a part's
benchmark and its training (trainings.py).
"""

from __future__ import annotations

import math
import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import cycle, islice
from typing import Any

import gymnasium

from benchmarks.parts import trainings
from benchmarks.parts.rows import PYTHON_ENVIRONMENTS
from benchmarks.programs import Benchmark, run_launch
from benchmarks.repetitions import is_measurement, repeated
from benchmarks.serial_turns import time_in_turns
from benchmarks.speedup import LAUNCH
from benchmarks.table import short_name, was_not_run
from prl.launcher import BenchmarkError
from prl.measuring.series import Series, another_pass_fits, spread

Document = dict[str, Any]

PASSES = 9
_FEWEST_PASSES = 6  # the fewest values whose range is a 95 % interval of their median
_MOST_SECONDS = 570.0  # leaves time to draw the page
_REPETITIONS = 3
# One iteration of these programs' rows takes up to a second.
_SLOW_PROGRAMS = ("ppo_update", "plain_rounds")
_TIMEOUT_SECONDS = 600.0
_BARE_STEPS = 4096
# A bare loop runs right after the program that it is compared with.
_PLACE_OF = {"multiply_add": "layer_products", "bare_stepping": "environment_stepping"}


@cache
def _python_environment(name: str) -> tuple[Any, list[Any]]:
    """An environment that has begun an episode, and random actions for it."""
    environment = gymnasium.make(name)
    environment.reset(seed=1)
    environment.action_space.seed(1)
    return environment, [environment.action_space.sample() for _ in range(_BARE_STEPS // 4)]


def _bare_python_loop(name: str) -> Document:
    """Times Gymnasium's own loop, and returns the result in Google Benchmark's form."""
    result: Document = {"name": f"simulator/bare/gym:{name}/real_time", "run_type": "iteration", "time_unit": "s"}
    try:
        environment, actions = _python_environment(name)
    except (gymnasium.error.Error, ImportError) as error:
        return result | {"error_occurred": True, "error_message": f"not run: {error}", "real_time": 0.0}
    begin = time.perf_counter()
    for action in islice(cycle(actions), _BARE_STEPS):
        _, _, terminated, truncated, _ = environment.step(action)
        if terminated or truncated:
            environment.reset()
    seconds = time.perf_counter() - begin
    return result | {"iterations": 1, "real_time": seconds, "cpu_time": seconds, "steps/s": _BARE_STEPS / seconds}


def _launches(rows: Sequence[Benchmark]) -> list[list[Benchmark]]:
    groups: defaultdict[tuple[str, str, int], list[Benchmark]] = defaultdict(list)
    for row in rows:
        program = row.program.name
        # Whole rounds start a program for each row themselves.
        ranks = 0 if program == "training_round" else row.ranks
        groups[_PLACE_OF.get(program, program), program, ranks].append(row)
    return [groups[key] for key in sorted(groups)]


def _documents(rows: Sequence[Benchmark], min_seconds: float) -> Iterator[Document]:
    program = rows[0].program.name
    if program == "training_round":
        timed = time_in_turns(rows, _REPETITIONS, min_seconds, _TIMEOUT_SECONDS, quiet=True)
        yield from timed.values()
        # A row that has failed in its turns is launched alone, which gives its error.
        for row in set(rows) - timed.keys():
            yield run_launch([row], repeated([row], 1, min_seconds), _TIMEOUT_SECONDS)
        return
    if program == "simulator_stepping":
        # An interpreter's first steps are slow, and it stays only while the repetitions of its row follow each other.
        options = [f"--benchmark_min_time={min_seconds}", f"--benchmark_repetitions={_REPETITIONS + 1}"]
        document = run_launch(rows, options, _TIMEOUT_SECONDS)
        steady = [row for row in document["benchmarks"] if row.get("repetition_index") or row.get("error_occurred")]
        yield document | {"benchmarks": steady + [_bare_python_loop(name) for name in PYTHON_ENVIRONMENTS]}
        return
    repetitions = 1 if program in _SLOW_PROGRAMS else _REPETITIONS
    yield run_launch(rows, repeated(rows, repetitions, min_seconds), _TIMEOUT_SECONDS)


def is_out_of_time(passes: int, seconds: float) -> bool:
    """Whether a slow machine should omit the remaining passes."""
    return _FEWEST_PASSES <= passes < PASSES and not another_pass_fits(passes, seconds, _MOST_SECONDS)


def add_pass(rows: Sequence[Benchmark], number: int, min_seconds: float, document: Document) -> list[str]:
    """Adds one launch of every row to the document, and returns what failed."""
    failures = []
    for launch in _launches(rows):
        begin = len(document["benchmarks"])
        try:
            for part in _documents(launch, min_seconds):
                document["context"] = part["context"] | document["context"]
                document["benchmarks"] += [row | {LAUNCH: number} for row in part["benchmarks"] if is_measurement(row)]
        except BenchmarkError as error:
            failures.append(str(error))
        measured = {short_name(row["name"]) for row in document["benchmarks"][begin:] if not was_not_run(row)}
        prl = launch[0].program.parents[1] / "prl"
        document["benchmarks"] += [row | {LAUNCH: number} for row in trainings.results(prl, measured)]
    return failures


def in_passes(
    rows: Sequence[Benchmark], passes: int | None, min_seconds: float, document: Document
) -> Iterator[list[str]]:
    """Adds so many passes to the document, or else PASSES as far as time allows. Yields what failed in each."""
    started = time.monotonic()
    launches = [tuple(launch) for launch in _launches(rows)]

    def wants_more(_: object) -> list[tuple[Benchmark, ...]]:
        is_done = passes or series.passes == PASSES or is_out_of_time(series.passes, time.monotonic() - started)
        return [] if is_done else launches

    def take(launch: tuple[Benchmark, ...], number: int) -> list[str]:
        return add_pass(launch, number, min_seconds, document)

    series = Series(take, dict.fromkeys(launches, passes or _FEWEST_PASSES), [wants_more], math.inf)
    for _ in spread(series):
        yield [failure for by_pass in series.samples.values() for failure in by_pass[-1]]
