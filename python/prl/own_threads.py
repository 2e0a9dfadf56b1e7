"""Where the threads that this process has started ran, and how long they waited for a CPU.

The kernel forgets a thread's times when it ends, so a sampler reads them while a timing runs. It reads often at first,
for the sake of short launches, and then four times a second.
"""

from __future__ import annotations

import os
import threading
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from prl.process_times import PROCESSOR, Processes, is_started_by, read_processes

_FIRST_PAUSE_SECONDS = 0.03
_LONGEST_PAUSE_SECONDS = 0.25
_PAUSE_GROWTH = 1.5


@dataclass(frozen=True)
class ThreadTimes:
    running_seconds: float = 0.0
    waiting_seconds: float = 0.0  # while it was ready to run
    last_cpu: int = 0


def read_threads(process: int) -> Iterator[tuple[int, ThreadTimes]]:
    """Yields nothing for a process that has ended, or where the kernel does not report these times."""
    with suppress(OSError, IndexError):
        for folder in Path(f"/proc/{process}/task").iterdir():
            running, waiting, _ = (folder / "schedstat").read_bytes().split()
            fields = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            yield int(folder.name), ThreadTimes(int(running) / 1e9, int(waiting) / 1e9, int(fields[PROCESSOR]))


class OwnThreads:
    """Follows the threads of this process's descendants, from its making to stop()."""

    def __init__(self, processes: Processes) -> None:
        self.waiting_seconds = 0.0
        self.seconds_by_cpu: dict[int, float] = defaultdict(float)
        self._processes: Processes = {}
        self._threads = dict(self._changed_threads(processes))
        self._is_stopped = threading.Event()
        self._sampler = threading.Thread(target=self._sample_until_stopped, daemon=True)
        self._sampler.start()

    def _changed_threads(self, processes: Processes) -> Iterator[tuple[int, ThreadTimes]]:
        """Most rows of a group are stopped, so only the processes that have run are read."""
        before = self._processes
        self._processes = processes
        for number, process in processes.items():
            has_run = number not in before or before[number].seconds != process.seconds
            if has_run and number != os.getpid() and is_started_by(os.getpid(), number, processes):
                yield from read_threads(number)

    def _sample(self, processes: Processes) -> None:
        for thread, now in self._changed_threads(processes):
            before = self._threads.get(thread, ThreadTimes())
            self._threads[thread] = now
            self.waiting_seconds += now.waiting_seconds - before.waiting_seconds
            self.seconds_by_cpu[now.last_cpu] += now.running_seconds - before.running_seconds

    def _sample_until_stopped(self) -> None:
        pause = _FIRST_PAUSE_SECONDS
        while not self._is_stopped.wait(pause):
            self._sample(read_processes())
            pause = min(_PAUSE_GROWTH * pause, _LONGEST_PAUSE_SECONDS)

    def stop(self) -> Processes:
        """Takes a last sample, and returns its processes."""
        self._is_stopped.set()
        self._sampler.join()
        processes = read_processes()
        self._sample(processes)
        return processes
