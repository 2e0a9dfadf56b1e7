"""Times a few steps of an instance that is never trained on, so that --workers auto can tell whether they block.

The time asleep is what remains of the wall-clock time beside computing and waiting for a core, both counted with all
threads and child processes. So neither a busy machine nor a simulator that computes in a child is taken for blocking.
"""

from __future__ import annotations

import operator
import os
import resource
import signal
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

from prl import process_tree
from prl.env_host.random_player import RandomPlayer
from prl.env_host.shared_batch import SharedBatch

if TYPE_CHECKING:
    from prl.env_host.batch import Batch

# Steps block only if they do so in each of several windows, so one accident decides nothing.
_WINDOWS = 3
_MOST_WINDOWS = 8
_LONG_SLEEP_SECONDS = 0.5  # two steps that sleep so long are no accident, and a third would delay the training
_WINDOW_SECONDS = 0.01
_MOST_READINGS = 5
_MOST_STEPS_OF_WINDOW = 32
_LEAST_SLEEPING_SHARE = 0.3  # as in parallel/host/sleep_watch.cpp


class _Clocks(NamedTuple):
    """Seconds from arbitrary origins, and how often this thread has given up its core."""

    wall: float
    running: float
    waiting: float
    running_of_ended: float  # of threads and children whose waiting is no longer known
    running_of_thread: float
    sleeps: int


def _read_clocks_once() -> _Clocks:
    reaped = resource.getrusage(resource.RUSAGE_CHILDREN)
    of_all_threads = time.process_time()
    running, waiting = process_tree.scheduled_seconds(os.getpid())
    of_ended = of_all_threads - running + reaped.ru_utime + reaped.ru_stime
    for child in process_tree.descendants(os.getpid()):
        child_running, child_waiting = process_tree.scheduled_seconds(child)
        running += child_running
        waiting += child_waiting
    sleeps = resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw
    return _Clocks(time.monotonic(), running + of_ended, waiting, of_ended, time.thread_time(), sleeps)


def _read_clocks() -> _Clocks:
    """The clocks disagree if this thread loses its core between two of them, so such a reading is repeated."""
    for _ in range(_MOST_READINGS):
        preemptions = resource.getrusage(resource.RUSAGE_THREAD).ru_nivcsw
        clocks = _read_clocks_once()
        if resource.getrusage(resource.RUSAGE_THREAD).ru_nivcsw == preemptions:
            break
    return clocks


def _time_window(player: RandomPlayer) -> tuple[float, float]:
    """The seconds for which a step sleeps and for which it computes. The first is 0 unless it blocks."""
    before = _read_clocks()
    steps = 0
    in_environment = 0.0
    while steps == 0 or (steps < _MOST_STEPS_OF_WINDOW and time.monotonic() < before.wall + _WINDOW_SECONDS):
        in_environment += player.step()
        steps += 1
    passed = _Clocks(*map(operator.sub, _read_clocks(), before))
    # What has ended is taken to have waited twice as much for its CPU time as this interpreter has since its start.
    waiting = passed.waiting + 2 * passed.running_of_ended * before.waiting / before.running
    sleeping = passed.wall - passed.running - waiting
    # Choosing actions and reading the clocks are no part of a step.
    running = in_environment + max(0.0, passed.running - passed.running_of_thread)
    # A virtual machine's host may take time from a thread that has never slept.
    blocks = passed.sleeps > 0 and sleeping > _LEAST_SLEEPING_SHARE * (sleeping + running)
    return (sleeping / steps if blocks else 0.0), running / steps


def time_steps(batch: Batch, shared: SharedBatch, time_limit: int, show_progress: Callable[[], None]) -> str:
    """The fields of StepTiming (envs/external/describing_interpreter.hpp), in their order."""
    start_seconds = _read_clocks().running
    continued: list[int] = []
    signal.signal(signal.SIGCONT, lambda number, _frame: continued.append(number))
    player = RandomPlayer(batch, shared, time_limit)
    player.reset(0)
    batch.stop_watching()
    show_progress()
    player.step()  # The first step may load or compile something.
    windows: list[tuple[float, float]] = []
    for _ in range(_MOST_WINDOWS):
        show_progress()
        continued.clear()
        sleeping, running = _time_window(player)
        # A process that was stopped has slept too.
        if sleeping and continued:
            continue
        windows.append((sleeping, running))
        needed = _WINDOWS if sleeping < _LONG_SLEEP_SECONDS else 2
        if sleeping == 0 or len(windows) >= needed:
            break
    sleeping, running = min(windows, default=(0.0, 0.0))
    memory = sum(map(process_tree.proportional_bytes, [os.getpid(), *process_tree.descendants(os.getpid())]))
    return f"{sleeping} {running} {start_seconds} {memory}"
