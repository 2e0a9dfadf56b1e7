"""Chooses CPUs for a program that is to run on a few physical cores."""

from __future__ import annotations

import os
from functools import cache
from pathlib import Path

_CPUS = Path("/sys/devices/system/cpu")


def _core_of(cpu: int) -> str:
    try:
        return (_CPUS / f"cpu{cpu}/topology/thread_siblings_list").read_text(encoding="ascii")
    except OSError:
        return str(cpu)


@cache
def physical_cores(cpus: frozenset[int]) -> int:
    return len(set(map(_core_of, cpus)))


def cpus_of_separate_cores(count: int) -> list[int]:
    """The first `count` usable CPUs, with a core's second hardware thread only after every core's first."""
    usable = sorted(os.sched_getaffinity(0))
    first_of_core: dict[str, int] = {}
    for cpu in usable:
        first_of_core.setdefault(_core_of(cpu), cpu)
    firsts = list(first_of_core.values())
    others = [cpu for cpu in usable if cpu not in firsts]
    return (firsts + others)[:count]
