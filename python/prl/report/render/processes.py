"""Makes the pages of a report on several cores, since Matplotlib draws on one."""

from __future__ import annotations

import multiprocessing
import os
import signal
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor
from typing import Any

# Each process comes to hold its own copy of the records.
_MOST_PROCESSES = 4
# The processes inherit the jobs, which would take longer to pickle than to do.
_jobs: list[Callable[[], Any]] = []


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
        with ProcessPoolExecutor(processes, context, signal.signal, (signal.SIGINT, signal.SIG_DFL)) as pool:
            return list(pool.map(_do, range(len(jobs))))
    finally:
        _jobs.clear()
