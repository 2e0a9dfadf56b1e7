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
from collections.abc import Iterator
from typing import Any

from prl import process_tree
from prl.env_host import unseeded_generators

_COMPRESSORS = ("gzip", "bz2", "lzma")


def _descriptors() -> Iterator[tuple[int, int, int]]:
    """Each open descriptor with its file's mode and its flags."""
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        with contextlib.suppress(OSError):  # the one with which the list was read is closed
            yield descriptor, os.fstat(descriptor).st_mode, fcntl.fcntl(descriptor, fcntl.F_GETFL)


def _open_files() -> list[Any]:
    return [each for each in gc.get_objects() if issubclass(type(each), io.IOBase)]


def unforkable_resources() -> set[tuple[str, int]]:
    """This process's threads, child processes, compressed files and readable descriptors.

    Readers take data and the position in a file from each other. A plain log that is only written can be shared.
    """
    found = {("thread", int(thread)) for thread in os.listdir("/proc/self/task")}
    found |= {("process", child) for child in process_tree.descendants(os.getpid())}
    found |= {("file", id(file)) for file in _open_files() if type(file).__module__ in _COMPRESSORS and not file.closed}
    for descriptor, mode, flags in _descriptors():
        if flags & os.O_ACCMODE != os.O_WRONLY and not stat.S_ISCHR(mode):
            found.add(("descriptor", descriptor))
    return found


def rewritten_files() -> set[str]:
    """The files that this process writes without appending, so that a second writer would overwrite its data."""
    return {
        os.readlink(f"/proc/self/fd/{descriptor}")
        for descriptor, mode, flags in _descriptors()
        if stat.S_ISREG(mode) and flags & (os.O_ACCMODE | os.O_APPEND) == os.O_WRONLY
    }


class Forker:
    def __init__(self, closing: contextlib.ExitStack) -> None:
        self._closing = closing
        self._files = _open_files()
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
