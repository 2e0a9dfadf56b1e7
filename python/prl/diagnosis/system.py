"""What the kernel knows of a running script: its threads, its memory, and a CPU quota."""

from __future__ import annotations

import math
import os
import time
from collections.abc import Collection
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

import psutil

from prl.cpu_quota import cpu_quota, group_counts
from prl.launcher import processes_of_session
from prl.machine_load import others_share, parse_stat
from prl.memory import available_bytes
from prl.records import Record

_BUSY_SHARE = 0.01  # a thread counts as busy above this share of the time


def _text(path: Path) -> str:
    with suppress(OSError):
        return path.read_text(encoding="utf-8", errors="replace")
    return ""


def usable_cores() -> float:
    return min(len(os.sched_getaffinity(0)), cpu_quota()[0])


def thread_state(thread: int) -> str:
    """The kernel's state of a thread: R runnable, S or D blocked, t paused by a sampler, and '' once it is gone."""
    return _text(Path(f"/proc/{thread}/task/{thread}/stat")).rpartition(") ")[2][:1]


class SystemWatch:
    """Measures a session's CPU time and memory, from construction until the last look()."""

    def __init__(self, session: int) -> None:
        self._session, self._memory = session, list[tuple[float, int]]()
        self._threads: dict[tuple[int, int], tuple[float, float]] = {}  # seconds on a core, and waiting for one
        self.look()
        self._first = (dict(self._threads), self._counts, self._busy)

    def look(self) -> None:
        resident_bytes = 0
        for process in processes_of_session(self._session):
            with suppress(psutil.Error):
                resident_bytes += psutil.Process(process).memory_info().rss
            with suppress(OSError):
                for thread in os.listdir(f"/proc/{process}/task"):
                    if words := _text(Path(f"/proc/{process}/task/{thread}/schedstat")).split():
                        self._threads[process, int(thread)] = (int(words[0]) / 1e9, int(words[1]) / 1e9)
        if resident_bytes or not self._memory:
            self._memory.append((time.monotonic(), resident_bytes))
            self._counts = group_counts(cpu_quota()[1])
            self._busy = parse_stat(_text(Path("/proc/stat")), os.sched_getaffinity(0))

    def _growth(self) -> float:
        """Memory growth in bytes/s: the lower of the last two thirds' rates, so that one allocation does not count."""
        times = [self._memory[0][0] + self._seconds() * third / 3 for third in (1, 2, 3)]
        points = [min(self._memory, key=lambda look: abs(look[0] - when)) for when in times]
        pairs = pairwise(points)
        return min((b - a) / (end - begin) if end > begin else 0.0 for (begin, a), (end, b) in pairs)

    def _seconds(self) -> float:
        return max(1e-3, self._memory[-1][0] - self._memory[0][0])

    def _used(self) -> dict[tuple[int, int], list[float]]:
        before, seconds = self._first[0], self._seconds()
        return {
            key: [(now - then) / seconds for now, then in zip(own, before.get(key, (0.0, 0.0)), strict=True)]
            for key, own in self._threads.items()
        }

    def cores_by_thread(self) -> dict[int, float]:
        return {thread: running for (_, thread), (running, _) in self._used().items()}

    def document(self, python_threads: Collection[int] = (), workers: Collection[int] = ()) -> Record:
        _, first_counts, (busy, _, cores) = self._first
        seconds, used = self._seconds(), self._used()
        working = {key: own for key, own in used.items() if own[0] > _BUSY_SHARE}
        own_cores, quota = sum(own[0] for own in used.values()), cpu_quota()[0]
        counts = self._counts - first_counts
        other_cores = (self._busy[0] - busy) / seconds - own_cores
        available = available_bytes()
        return {
            "cores": len(os.sched_getaffinity(0)),
            "cores_used": own_cores,
            "other_processes": others_share(
                other_cores, cores, quota, counts["usage_usec"] / 1e6 / seconds - own_cores
            ),
            "quota_cores": quota if math.isfinite(quota) else None,
            "throttled_share": counts["nr_throttled"] / max(1, counts["nr_periods"]),
            "busy_processes": len({process for process, _ in working}),
            "busy_threads": len(working),
            "pool_threads_waiting": sum(
                own[1]
                for (process, thread), own in working.items()
                if thread != process and thread not in python_threads
            ),
            # The CPU time of workers that come and go between two looks is missed, and seems to be other processes'.
            "complete": len(self._memory) > 1 and self.cores_by_thread().keys() >= set(workers),
            "memory_bytes": self._memory[-1][1],
            "memory_growth_bytes_per_second": self._growth(),
            "available_bytes": available if math.isfinite(available) else None,
        }
