"""How busy the machine was beside the measurement: what other processes and other virtual machines took of it.

  others = (usable cores - cores that other processes left of the CPUs and of the CPU quota) / usable cores
  steal  = time in which the host ran something else / (that time + busy time)

Both come from /proc/stat, for the CPUs of the affinity mask. Time is stolen only from a CPU that has work. What another
virtual machine does on the same core at the same time is in neither; the benchmarks' own times show it.
"""

from __future__ import annotations

import math
import os
import resource
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import numpy as np

from prl.cpu_quota import cpu_quota, group_counts

OTHERS_LIMIT = 0.05
STEAL_LIMIT = 0.02
SPEED_LIMIT = 0.1
RUN_LIMIT = 0.2  # of `lost` during a single run, which is too short to resolve OTHERS_LIMIT


@dataclass(frozen=True)
class Load:
    """Shares of the machine, and the load average of the last minute when the measurement began."""

    others: float
    steal: float
    load_average: float
    cores: int

    @property
    def busy(self) -> bool:
        return self.others > OTHERS_LIMIT or self.steal > STEAL_LIMIT

    @property
    def lost(self) -> float:
        """The share that other processes took, on this system or on the host of a virtual machine."""
        return min(1.0, self.others + self.steal)

    def text(self) -> str:
        state = "busy" if self.busy else "quiet"
        return (
            f"machine {state}: other processes took {100 * self.others:.0f} % of {self.cores} cores, the host "
            f"{100 * self.steal:.1f} % (steal); load average before {self.load_average:.1f}"
        )

    def document(self) -> dict[str, Any]:
        return asdict(self)


def parse_stat(text: str, cpus: Collection[int] = ()) -> tuple[float, float, int]:
    """Busy and stolen seconds so far of `cpus`, or else of all cores, and how many cores there are."""
    ticks = os.sysconf("SC_CLK_TCK")
    lines = [line.split() for line in text.splitlines() if line.startswith("cpu")]
    # lxcfs lists only a container's CPUs, which are those of its first process, and numbers them from 0.
    numbers = sorted(cpus if len(cpus) >= len(lines[1:]) else {*cpus, *os.sched_getaffinity(1)})
    if len(numbers) < len(lines[1:]):
        numbers = [int(line[0].removeprefix("cpu")) for line in lines[1:]]
    chosen = [line for number, line in zip(numbers, lines[1:]) if number in cpus]
    totals = [sum(int(line[column]) for line in chosen or lines[:1]) for column in range(1, 9)]
    user, nice, system, _idle, _iowait, irq, softirq, steal = totals
    return (user + nice + system + irq + softirq) / ticks, steal / ticks, len(chosen or lines[1:])


def others_share(other_cores: float, cpus: int, quota: float, other_cores_of_quota: float = 0.0) -> float:
    """The share of the usable cores that other processes took, by their use of the `cpus` and of the quota."""
    usable = min(cpus, quota)
    return max(0.0, other_cores - (cpus - usable), other_cores_of_quota - (quota - usable)) / usable


def _own_seconds() -> float:
    usages = (resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


def speed_note(samples: Mapping[str, Sequence[Sequence[float]]]) -> str | None:
    """What to say of a machine whose rounds, of [base, head] or [head] seconds, were slow and fast: the median over the
    benchmarks of the ninth decile of their times over the first. None where that is less than 10 % more."""
    changes = []
    for rounds in samples.values():
        first, ninth = np.quantile(np.exp(np.log(np.asarray(rounds)).mean(axis=1)), [0.1, 0.9])
        changes.append(ninth / first - 1)
    change = float(np.median(changes))
    if change < SPEED_LIMIT:
        return None
    return (
        f"the machine's speed changed: a slow round took {100 * change:.0f} % longer than a fast one, on both sides "
        "(clock, or other virtual machines)"
    )


class LoadWatch:
    """From its making to load()."""

    def __init__(self, cpus: Collection[int] = ()) -> None:
        self._cpus = cpus or os.sched_getaffinity(0)
        self._average = os.getloadavg()[0]
        self._started = time.monotonic()
        self._busy, self._steal, self._cores = parse_stat(Path("/proc/stat").read_text(encoding="ascii"), self._cpus)
        self._own = _own_seconds()
        self._quota, self._group = cpu_quota()
        self._counts = group_counts(self._group)

    def load(self) -> Load:
        busy, steal, cores = parse_stat(Path("/proc/stat").read_text(encoding="ascii"), self._cpus)
        seconds = max(1e-9, time.monotonic() - self._started)
        busy_seconds = busy - self._busy
        stolen_seconds = steal - self._steal
        own = _own_seconds() - self._own
        of_group = (group_counts(self._group) - self._counts)["usage_usec"] / 1e6
        others = others_share((busy_seconds - own) / seconds, cores, self._quota, (of_group - own) / seconds)
        # A run that mostly sleeps has few ticks, of which a single stolen one would be a large share.
        wanted_seconds = max(busy_seconds + stolen_seconds, seconds)
        return Load(others, stolen_seconds / wanted_seconds, self._average, math.ceil(min(cores, self._quota)))
