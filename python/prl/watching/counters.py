"""Counts each thread's steps and updates in a mapped file, so that nothing is lost when a process is killed."""

from __future__ import annotations

import mmap
import os
import struct
import threading
import time
from typing import Any

from prl.watching.setting import setting

FILE = "counters"
# `member_steps` are those of a vector environment's members. `first` and `last` are the times of steps.
FIELDS = ("process", "thread", "steps", "evaluation_steps", "member_steps", "updates", "first", "last")
TAKEN, EVALUATED, AS_MEMBER, UPDATES, FIRST, LAST = range(2, len(FIELDS))
ROW = struct.Struct(f"{len(FIELDS)}d")
# Files that say what has happened: a class of environments exists, a step is about to be taken, py-spy has attached.
HOOKED, STEPPING, ATTACHED = "hooked", "stepping", "attached"
_LONGEST_ATTACHMENT = 10.0
_of_thread = threading.local()


def announce(event: str) -> None:
    os.close(os.open(os.path.join(setting().folder, event), os.O_WRONLY | os.O_CREAT, 0o600))


def forget_parent() -> None:
    vars(_of_thread).clear()


def thread_row() -> Any:
    """The calling thread's FIELDS. Appending is atomic, so every thread gets a row of its own."""
    if not hasattr(_of_thread, "row"):
        with open(os.path.join(setting().folder, FILE), "a+b", buffering=0) as file:
            file.write(ROW.pack(os.getpid(), threading.get_native_id(), *[0] * (len(FIELDS) - 2)))
            mapped = mmap.mmap(file.fileno(), file.tell())
        _of_thread.row = memoryview(mapped)[-ROW.size :].cast("d")
    return _of_thread.row


def stepping_row() -> Any:
    """The calling thread's row. The first step waits for py-spy, or a short script would end before it attached."""
    row = thread_row()
    if not row[FIRST]:
        announce(STEPPING)
        deadline = time.monotonic() + _LONGEST_ATTACHMENT
        attached = os.path.join(setting().folder, ATTACHED)
        while setting().watcher and not os.path.exists(attached) and time.monotonic() < deadline:
            time.sleep(0.005)
        row[FIRST] = row[LAST] = time.monotonic()
    return row
