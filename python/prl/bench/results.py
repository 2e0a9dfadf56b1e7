"""Google Benchmark's results, of which there is one for each repetition of a row.

A row's fastest repetition counts, because a disturbance only ever slows a machine down.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

Result = dict[str, Any]
Document = dict[str, Any]  # what a program writes: its `context`, and its results as `benchmarks`

SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0}
NOT_RUN = "not run: "  # benchmarks/micro/support/harness.hpp
DISTURBED_BY = "disturbed_by"
_NEEDS_MPIRUN = "runs under mpirun"  # in stored results, and from the base of a regression check
_ADDED_BY_THE_LIBRARY = re.compile(r"(/iterations:\d+)?(/(manual|real|process)_time)*(?=(/threads:\d+)?$)")


def short_name(name: str) -> str:
    """The name without what Google Benchmark adds to say how it measured."""
    return _ADDED_BY_THE_LIBRARY.sub("", name)


def was_not_run(result: Mapping[str, Any]) -> bool:
    """Whether this machine cannot run the row, as one without a GPU cannot run a GPU's. That is no failure."""
    return str(result.get("error_message", "")).startswith((NOT_RUN, _NEEDS_MPIRUN))


def mark_disturbed(results: Iterable[Result], programs: Sequence[str]) -> None:
    """Names the programs that have disturbed these repetitions, if any have."""
    for result in results if programs else ():
        result[DISTURBED_BY] = list(programs)


def busy_programs(results: Iterable[Result]) -> list[str]:
    return [name for result in results for name in result.get(DISTURBED_BY, ())]


def has_failed(result: Mapping[str, Any]) -> bool:
    return bool(result.get("error_occurred")) and not was_not_run(result)


def is_measurement(result: Mapping[str, Any]) -> bool:
    """False for the mean or the deviation of repetitions."""
    return result.get("run_type") != "aggregate"


def wall_seconds(result: Mapping[str, Any]) -> float:
    """The wall time of one iteration."""
    return float(result["real_time"]) * SECONDS[result["time_unit"]]


def rate_units(result: Mapping[str, Any]) -> list[str]:
    return [key for key in result if key.endswith("/s")]


def _real_time(result: Result) -> float:
    return float(result["real_time"])


def fastest(results: Iterable[Result], time_of: Callable[[Result], float] = _real_time) -> list[Result]:
    """One result for each row, in the order of the first ones. A repetition that failed stands for the others."""
    chosen: dict[str, Result] = {}
    for result in filter(is_measurement, results):
        before = chosen.setdefault(result["name"], result)
        if before.get("error_occurred"):
            continue
        if result.get("error_occurred") or time_of(result) < time_of(before):
            chosen[result["name"]] = result
    return list(chosen.values())


def failures_of(results: Iterable[Result]) -> list[str]:
    """The name and the error of each row that failed."""
    failed = fastest(filter(has_failed, results))
    return [f"{short_name(result['name'])}: {result.get('error_message')}" for result in failed]
