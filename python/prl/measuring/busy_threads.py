"""How many threads a program keeps busy, which decides whether other programs compete with it (load_guard.py)."""

from __future__ import annotations

import re
from collections.abc import Mapping

ALL_CORES = 1 << 20  # for a program that chooses its own number of threads
_COUNT_IN_A_NAME = re.compile(r"/(?:workers|threads|cores|ranks|members):(\d+)")
# These rows have two threads or processes, unless their names give a number.
_OF_A_PAIR = re.compile(r"(transport|team|schedule)/(?!.*/serial)")


def _count(value: str) -> int:
    return ALL_CORES if value == "auto" else max(map(int, re.findall(r"\d+", value)), default=1)


def threads_of_options(options: Mapping[str, str]) -> int:
    """`options` are those of `prl train`, with or without their dashes."""
    values = {name.removeprefix("--"): value for name, value in options.items()}
    workers = _count(values.get("workers", "")) * _count(values.get("threads-per-worker", ""))
    learners = _count(values.get("learner-threads", ""))
    learns_meanwhile = values.get("schedule", "sync") != "sync" and values.get("agreement", "none") == "none"
    return workers + learners if learns_meanwhile else max(workers, learners)


def threads_of_benchmark(name: str) -> int:
    if "/auto" in name:
        return ALL_CORES
    return max(map(int, _COUNT_IN_A_NAME.findall(name)), default=2 if _OF_A_PAIR.match(name) else 1)
