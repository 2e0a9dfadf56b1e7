"""The CPU time of every process that /proc shows, and whether this process has started it.

It is read between short turns, so a process that has not run since the last reading costs only one system call.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

_KERNEL_THREAD = 0x00200000  # PF_KTHREAD among a process's flags
# The places of proc(5)'s fields after the name.
_PARENT, _SESSION, _FLAGS, _CHILDREN_USER, _CHILDREN_SYSTEM, PROCESSOR = 1, 3, 6, 13, 14, 36


@dataclass(frozen=True)
class Process:
    name: str
    parent: int
    session: int
    is_kernel_thread: bool
    last_cpu: int
    seconds: float  # of all its threads
    children_seconds: float  # of the children that have ended and that it has waited for


Processes = dict[int, Process]  # by process id
_latest: Processes = {}


def _cpu_seconds(process: int) -> float:
    """Reads the clock that clock_getcpuclockid(3) would name, which Python lacks."""
    return time.clock_gettime((~process << 3) | 2)


def _read(process: int, seconds: float) -> Process:
    head, _, tail = Path(f"/proc/{process}/stat").read_text(encoding="utf-8", errors="replace").rpartition(")")
    fields = tail.split()
    children_ticks = int(fields[_CHILDREN_USER]) + int(fields[_CHILDREN_SYSTEM])
    return Process(
        name="".join(filter(str.isprintable, head.partition("(")[2])),
        parent=int(fields[_PARENT]),
        session=int(fields[_SESSION]),
        is_kernel_thread=bool(int(fields[_FLAGS]) & _KERNEL_THREAD),
        last_cpu=int(fields[PROCESSOR]),
        seconds=seconds,
        children_seconds=children_ticks / os.sysconf("SC_CLK_TCK"),
    )


def read_processes() -> Processes:
    processes = {}
    for process in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with suppress(OSError, IndexError):  # It has ended meanwhile.
            seconds = _cpu_seconds(process)
            known = _latest.get(process)
            processes[process] = known if known and known.seconds == seconds else _read(process, seconds)
    _latest.clear()
    _latest.update(processes)
    return processes


def ancestors(process: int, processes: Processes) -> list[int]:
    """The process, its parent, and so on."""
    line = [process]
    while line[-1] in processes and processes[line[-1]].parent not in line:
        line.append(processes[line[-1]].parent)
    return line


def is_started_by(root: int, process: int, processes: Processes) -> bool:
    """Whether it descends from `root`, or is an orphan in the session of a process that does."""
    return any(root in ancestors(start, processes) for start in (process, processes[process].session))


def seconds_between(before: Processes, after: Processes) -> dict[int, float]:
    """The CPU seconds that each process has used between two readings, with those of its children that have ended."""
    used = {}
    for process, now in after.items():
        used[process] = now.seconds + now.children_seconds
    for process, earlier in before.items():
        # The whole time of a process that has ended has gone to the ancestor that has waited for it.
        heir = process if process in used else next((one for one in ancestors(process, before) if one in used), None)
        if heir is not None:
            used[heir] -= earlier.seconds + earlier.children_seconds
    return {process: seconds for process, seconds in used.items() if seconds > 1e-6}
