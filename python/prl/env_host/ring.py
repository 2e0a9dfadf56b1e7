"""The pipes and shared words by which an interpreter's forked processes pass a request from one to the next.

    interpreter -> process 0 -> process 1 -> ... -> last process -> interpreter

Each process works on its own rows of the shared batch, and sends prl its warnings and errors itself.
"""

from __future__ import annotations

import contextlib
import mmap
import os
import pickle
import resource
import signal
import time
from typing import Any, NamedTuple

from prl.env_host.connection import DONE, send_warnings

FAILED = b"!"
SIZE_BYTES = 8
_CPU_FIELD = 36  # of /proc/PID/stat, counted from the field after the name


class Pipe(NamedTuple):
    """Whoever uses one end keeps the other open too, so a death shows only in the process's exit status."""

    reader: int
    writer: int


def _words(count: int, kind: Any) -> Any:
    return memoryview(mmap.mmap(-1, 8 * count)).cast(kind)


class Ring:
    def __init__(self, size: int) -> None:
        self.size = size
        self.interpreter = os.getpid()
        self.to_interpreter = Pipe(*os.pipe())
        self.processes = _words(size, "q")
        self.working = _words(size, "q")
        self.slept_seconds = _words(1, "d")  # in the running request, if the processes were told to measure it
        self.overlapping = _words(1, "q")  # whether a process passes a request on before it does its own part
        self._cpu = _words(1, "q")
        self._status = os.open("/proc/self/stat", os.O_RDONLY)

    def keep_to_this_cpu(self) -> None:
        """The interpreter calls this before a request, whose processes then all wake on its present CPU."""
        fields = os.pread(self._status, 4096, 0).rpartition(b")")[2].split()
        self._cpu[0] = int(fields[_CPU_FIELD])

    def hand_over(self, process: int, pipe: Pipe, message: bytes) -> None:
        """Wakes a process. The kernel would choose an idle CPU for it, which takes longer than a cheap step."""
        os.sched_setaffinity(process, self._cpu)
        os.write(pipe.writer, message)


class Member:
    """A forked process's place in the ring."""

    def __init__(self, ring: Ring, place: int, pipes: tuple[Pipe, Pipe], measures_sleep: bool) -> None:
        self._ring = ring
        self._place = place
        self._own, self._following = pipes
        self._is_last = place + 1 == ring.size
        self._measures_sleep = measures_sleep
        self._request = b""
        self._began = (0.0, 0.0, 0)

    def describe(self, description: Any) -> None:
        send_warnings()
        data = pickle.dumps(description)
        with open(self._ring.to_interpreter.writer, "wb", closefd=False) as pipe:
            pipe.write(DONE + len(data).to_bytes(SIZE_BYTES, "little") + data)

    def await_request(self, last_answer: bytes) -> bytes:
        """As connection.await_request(). The interpreter ends the wait with a signal."""
        ring = self._ring
        send_warnings()
        ring.working[self._place] = 0
        try:
            if last_answer:
                self._finish(last_answer)
            self._request = os.read(self._own.reader, 1)
        except KeyboardInterrupt:
            return b""
        ring.working[self._place] = 1
        # What the environment starts must not inherit the one CPU of hand_over().
        os.sched_setaffinity(0, os.sched_getaffinity(ring.interpreter))
        if ring.overlapping[0]:
            if not self._is_last:
                os.write(self._following.writer, self._request)
        elif self._measures_sleep:
            self._began = _clocks()
        return self._request

    def _finish(self, last_answer: bytes) -> None:
        ring = self._ring
        if ring.overlapping[0] or last_answer != DONE:
            os.write(ring.to_interpreter.writer, last_answer[:1])
            return
        if self._measures_sleep:
            wall, running, sleeps = _clocks()
            # A process that only waited for a core has not slept.
            if sleeps > self._began[2]:
                ring.slept_seconds[0] += (wall - self._began[0]) - (running - self._began[1])
        if self._is_last:
            ring.hand_over(ring.interpreter, ring.to_interpreter, DONE)
        else:
            ring.hand_over(ring.processes[self._place + 1], self._following, self._request)

    def leave(self) -> None:
        """Waits until all instances are closed, since a module's exit handlers may remove what another still needs."""
        send_warnings()
        os.set_blocking(self._ring.to_interpreter.writer, False)
        with contextlib.suppress(BlockingIOError):
            os.write(self._ring.to_interpreter.writer, FAILED)
        os.kill(os.getpid(), signal.SIGSTOP)


def _clocks() -> tuple[float, float, int]:
    """The wall-clock and CPU seconds, and how often this thread has gone to sleep."""
    return time.monotonic(), time.process_time(), resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw
