"""Makes the pages of a report on several cores, since Matplotlib draws on one."""

from __future__ import annotations

import ctypes
import multiprocessing
import os
import signal
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from typing import Any

_PR_SET_PDEATHSIG = 1
# Each process comes to hold its own copy of the records.
_MOST_PROCESSES = 4
# The processes inherit the jobs, which would take longer to pickle than to do.
_jobs: list[Callable[[], Any]] = []


def _end_with_parent(parent: int) -> None:
    """A process that lived on would keep the folder's lock, and the pipe that the watchdog waits for."""
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
    if os.getppid() != parent:
        os._exit(1)
    # The parent alone reports a signal.
    for number in signal.valid_signals():
        if callable(signal.getsignal(number)):
            signal.signal(number, signal.SIG_DFL)


def _do(index: int) -> Any:
    return _jobs[index]()


def results_of_jobs[Result](jobs: Sequence[Callable[[], Result]]) -> list[Result]:
    """Returns the results in order. A program with threads cannot fork safely, so it does the jobs itself."""
    processes = min(len(os.sched_getaffinity(0)), _MOST_PROCESSES)
    if processes == 1 or threading.active_count() > 1:
        return [job() for job in jobs]
    _jobs[:] = jobs
    context = multiprocessing.get_context("fork")
    try:
        with ProcessPoolExecutor(processes, context, _end_with_parent, (os.getpid(),)) as pool:
            return list(pool.map(_do, range(len(jobs))))
    except BrokenProcessPool:
        # One was killed, perhaps for lack of memory, of which a single process needs less.
        return [job() for job in jobs]
    finally:
        _jobs.clear()
