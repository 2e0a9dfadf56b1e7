"""What /proc says of a process and its descendants. One that has ended meanwhile counts as nothing."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path


def _of_threads(process: int, file: str) -> Iterator[bytes]:
    with suppress(OSError):
        for thread in os.listdir(f"/proc/{process}/task"):
            with suppress(OSError):
                yield Path(f"/proc/{process}/task/{thread}/{file}").read_bytes()


def descendants(process: int) -> list[int]:
    found = [process]
    for parent in found:
        found.extend(map(int, b" ".join(_of_threads(parent, "children")).split()))
    return found[1:]


def proportional_bytes(process: int) -> int:
    """The process's proportional set size, which divides each shared page among the processes that use it."""
    with suppress(OSError):
        lines = Path(f"/proc/{process}/smaps_rollup").read_text(encoding="ascii").splitlines()
        return sum(1024 * int(line.split()[1]) for line in lines if line.startswith("Pss:"))
    return 0


def runnable_threads(process: int) -> int:
    return sum(stat.rpartition(b") ")[2].startswith(b"R") for stat in _of_threads(process, "stat"))


def scheduled_seconds(process: int) -> tuple[float, float]:
    """How long the process's present threads have run, and how long they have waited for a core."""
    threads = [schedstat.split() for schedstat in _of_threads(process, "schedstat")]
    return sum(int(thread[0]) for thread in threads) / 1e9, sum(int(thread[1]) for thread in threads) / 1e9
