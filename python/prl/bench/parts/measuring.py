"""Measures the parts in passes. A pass launches every row once, together with the rows that it is compared with.

The rows of one launch alternate at random, and whole rounds take turns with their serial row (serial_turns.py). Rows
that cannot share a launch, such as those with and without MPI, follow each other within seconds. So do a part's
benchmark and its training (trainings.py).
"""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cache, partial
from itertools import cycle, islice
from typing import Any

import gymnasium

from prl.bench.limits.shares import Shares
from prl.bench.parts import trainings
from prl.bench.parts.rows import PYTHON_ENVIRONMENTS
from prl.bench.passes import Launched, in_passes, launch_rows
from prl.bench.programs import Benchmark, repeated
from prl.bench.results import Result, short_name, was_not_run
from prl.measuring.busy_threads import threads_of_options
from prl.measuring.series import another_pass_fits
from prl.options import typed

PASSES = 9
_FEWEST_PASSES = 6  # the fewest values whose range is a 95 % interval of their median
_MOST_SECONDS = 570.0  # leaves time to draw the page
_REPETITIONS = 3
# One iteration of these programs' rows takes up to a second.
_SLOW_PROGRAMS = ("ppo_update", "plain_rounds")
_BARE_STEPS = 4096
# The core's peak is timed right after the program that it is compared with.
_PLACE_OF = {"multiply_add": "layer_products"}


@cache
def _python_environment(name: str) -> tuple[Any, list[Any]]:
    """An environment that has begun an episode, and random actions for it."""
    environment = gymnasium.make(name)
    environment.reset(seed=1)
    environment.action_space.seed(1)
    return environment, [environment.action_space.sample() for _ in range(_BARE_STEPS // 4)]


def _bare_python_loop(name: str) -> Result:
    """Times Gymnasium's own loop, and returns the result in Google Benchmark's form."""
    result: Result = {"name": f"simulator/bare/gym:{name}/real_time", "run_type": "iteration", "time_unit": "s"}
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


def _launch(rows: Sequence[Benchmark], min_seconds: float) -> Launched:
    """Launches rows of one program, and then the trainings that have their parts."""
    program = rows[0].program
    launched = Launched()
    if program.name == "training_round":
        launched = launch_rows(rows, _REPETITIONS, min_seconds, quiet=True)
    elif program.name == "simulator_stepping":
        # An interpreter's first steps are slow, and it stays only while the repetitions of its row follow each other.
        launched.run(rows, [f"--benchmark_min_time={min_seconds}", f"--benchmark_repetitions={_REPETITIONS + 1}"])
        steady = [row for row in launched.results if row.get("repetition_index") or row.get("error_occurred")]
        launched.results = steady
        for name in PYTHON_ENVIRONMENTS:
            launched.time_part(partial(_bare_python_loop, name), 1)
    else:
        launched.run(rows, repeated(rows, 1 if program.name in _SLOW_PROGRAMS else _REPETITIONS, min_seconds))
    measured = {short_name(row["name"]) for row in launched.results if not was_not_run(row)}
    for training in trainings.TRAININGS:
        if training.benchmark in measured:
            threads = threads_of_options(typed(training.options.split()))
            launched.time_part(partial(trainings.result_of, training, program.parents[1] / "prl"), threads)
    return launched


def needs_pass(_: Launched, passes: int, seconds: float) -> bool:
    """A slow machine omits the last passes."""
    return passes < PASSES and another_pass_fits(passes, seconds, _MOST_SECONDS)


def passes_over(
    rows: Sequence[Benchmark], passes: int | None, min_seconds: float, shares: Shares
) -> Iterator[Launched]:
    """So many passes, or else PASSES as far as time allows. Yields all that was launched after each."""
    launchers = [partial(_launch, together, min_seconds) for together in _launches(rows)]
    if passes:
        return in_passes(launchers, shares, passes)
    return in_passes(launchers, shares, _FEWEST_PASSES, needs_pass)
