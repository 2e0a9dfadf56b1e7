"""Tells the time in which a benchmark sleeps or blocks from the time in which other programs keep it from a core.

Both lengthen its wall time, but only the first is the benchmark's own. The kernel counts how often a launch gives up
its core by itself (voluntary context switches), and how long it is queued for one (/proc/PID/schedstat).
"""

from __future__ import annotations

import math
import resource
from contextlib import suppress
from pathlib import Path

from benchmarks.regress.pairing import Repetitions
from prl.bench.results import SECONDS
from prl.launcher import Child

# benchmarks/micro/support/isolated_rounds.cpp starts two processes. Each is awaited, and each ends.
_SWITCHES_OF_A_FORK = 4


def _scheduled_seconds(process: int | str) -> tuple[float, float]:
    """The seconds that a process has run, and those that it was queued for a core. Raises OSError."""
    running, queued, _ = Path(f"/proc/{process}/schedstat").read_text(encoding="ascii").split()
    return int(running) / 1e9, int(queued) / 1e9


def _usage_of_children() -> tuple[int, float]:
    """The voluntary context switches and the CPU seconds of all descendants that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_nvcsw, usage.ru_utime + usage.ru_stime


def _switches_of_forking(results: Repetitions) -> int:
    """The most switches that it takes to run each repetition, and each trial of its length, in a child process."""
    iterations = results[0]["iterations"]
    # Google Benchmark begins with one iteration, and each further trial has up to ten times as many.
    trials = 0 if iterations == 1 else math.ceil(math.log10(iterations)) + 1
    return _SWITCHES_OF_A_FORK * (len(results) + trials)


class WaitingWatch:
    """Watches one launch, during which no other child of this process may end."""

    def __init__(self, timeout_seconds: float) -> None:
        self._timeout_seconds = timeout_seconds
        self._switches_before, self._cpu_seconds_before = _usage_of_children()
        self._running_seconds = 0.0
        self._asleep_seconds = 0.0

    def await_end(self, child: Child) -> None:
        """Leaves the ended child unreaped, since its statistics vanish then. Some kernels keep none."""
        with suppress(OSError):
            _, own_queued_before = _scheduled_seconds("thread-self")
            child.wait(self._timeout_seconds)
            seconds = child.seconds
            _, own_queued = _scheduled_seconds("thread-self")
            self._running_seconds, queued = _scheduled_seconds(child.session)
            # This process notices the end only once it has a core itself.
            lifetime = seconds - (own_queued - own_queued_before)
            self._asleep_seconds = max(0.0, lifetime - self._running_seconds - queued)

    def wall_per_cpu(self, results: Repetitions, excuses_forks: bool = True) -> float:
        """The wall time per CPU second without other programs: 1 if the launch never blocks, or else an upper bound."""
        # Other programs only ever add to the wall time, so the least disturbed repetition counts.
        least = max(1.0, min(float(result["real_time"]) / max(result["cpu_time"], 1e-9) for result in results))
        if not self._running_seconds:
            return least
        cpu_seconds: float = sum(row["cpu_time"] * SECONDS[row["time_unit"]] * row["iterations"] for row in results)
        switches_after, cpu_seconds_after = _usage_of_children()
        # Every process gives up its core once, when it ends.
        switches = switches_after - self._switches_before - 1
        forked_seconds = cpu_seconds_after - self._cpu_seconds_before - self._running_seconds
        if excuses_forks and forked_seconds > cpu_seconds / 2:
            switches -= _switches_of_forking(results)
        if switches < len(results):
            # At least one repetition never blocked.
            return 1.0
        return min(least, 1 + self._asleep_seconds / max(cpu_seconds, 1e-9))
