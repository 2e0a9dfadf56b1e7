"""Forks an interpreter that has imported the user's module, so that the copy behaves as if it had imported it itself.

A fork copies no thread, and shares its parent's files, connections and child processes. A module whose import leaves
any of those is therefore imported by each process anew.
"""

from __future__ import annotations

import contextlib
import fcntl
import gc
import io
import os
import random
import stat

from prl import process_tree
from prl.env_host import unseeded_generators


def _is_shared_unsafely(descriptor: int) -> bool:
    """Readers take data and the position in a file from each other. A log that is only written can be shared."""
    try:
        mode = os.fstat(descriptor).st_mode
        access = fcntl.fcntl(descriptor, fcntl.F_GETFL) & os.O_ACCMODE
    except OSError:  # the descriptor with which the list was read
        return False
    return access != os.O_WRONLY and not stat.S_ISCHR(mode)


def unforkable_resources() -> set[tuple[str, int]]:
    """This process's threads, child processes and readable descriptors."""
    threads = {("thread", int(thread)) for thread in os.listdir("/proc/self/task")}
    children = {("process", child) for child in process_tree.descendants(os.getpid())}
    descriptors = filter(_is_shared_unsafely, map(int, os.listdir("/proc/self/fd")))
    return threads | children | {("descriptor", descriptor) for descriptor in descriptors}


class Forker:
    def __init__(self, closing: contextlib.ExitStack) -> None:
        self._closing = closing
        self._files = [each for each in gc.get_objects() if issubclass(type(each), io.IOBase)]
        # Each process would write what is still buffered once more.
        self._flush_files()
        # A search for garbage writes to every object, which would give each process a copy of the module's data.
        gc.freeze()

    def _flush_files(self) -> None:
        for file in self._files:
            with contextlib.suppress(OSError, ValueError):  # it may be closed
                file.flush()

    def fork(self) -> int:
        """As os.fork(). The copy gets an empty stack of things to close."""
        state = random.getstate()
        process = os.fork()
        if process == 0:
            # Python reseeds `random` in a fork, although the user's module may have seeded it.
            random.setstate(state)
            unseeded_generators.seed_anew()
            self._closing.pop_all()
            # Frozen objects may never be destroyed.
            self._closing.callback(self._flush_files)
        return process
