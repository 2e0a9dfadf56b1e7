"""Repetitions of benchmarks within a process, of which the fastest counts: a disturbance only ever slows a machine down.

On a virtual machine another one's work on the same core comes and goes within a tenth of a second and takes up to a
third of the speed, which no counter in here shows. So repetitions are short, and in random order among the benchmarks
of a process: what disturbs the machine for a moment spoils one of each.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from benchmarks.programs import Benchmark

REPETITIONS = 5


def repeated(launch: Sequence[Benchmark], repetitions: int, min_time_seconds: float) -> list[str]:
    """Google Benchmark's options; the time is a repetition's. An MPI row that is alone in its launch has no order."""
    options = [f"--benchmark_min_time={min_time_seconds}"]
    if repetitions > 1:
        options.append(f"--benchmark_repetitions={repetitions}")
        options += [] if launch[0].ranks and len(launch) == 1 else ["--benchmark_enable_random_interleaving=true"]
    return options


def in_order(results: Iterable[dict[str, Any]]) -> list[dict[str, Any]]:
    """As the program lists its benchmarks, each one's repetitions together."""
    places = ("family_index", "per_family_instance_index", "repetition_index")
    return sorted(results, key=lambda result: [result.get(place, 0) for place in places])


def is_measurement(result: dict[str, Any]) -> bool:
    """Not a mean or deviation of repetitions."""
    return result.get("run_type") != "aggregate"


def _real_time(result: dict[str, Any]) -> float:
    return float(result["real_time"])


def fastest(
    results: Iterable[dict[str, Any]], time_of: Callable[[dict[str, Any]], float] = _real_time
) -> list[dict[str, Any]]:
    """One result a benchmark, in the order of the first ones; one that failed stands for the others."""
    chosen: dict[str, dict[str, Any]] = {}
    for result in filter(is_measurement, results):
        before = chosen.setdefault(str(result["name"]), result)
        if before.get("error_occurred"):
            continue
        if result.get("error_occurred") or time_of(result) < time_of(before):
            chosen[str(result["name"])] = result
    return list(chosen.values())
