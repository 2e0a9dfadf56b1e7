"""Notes what the user's import or constructor touches beside memory, since a fork copies nothing else.

Forks would share a file, a folder, a connection, a child process or a name that was made for one process. They would
lack its threads, and each would run its exit handlers. Libraries' exit handlers and cache folders do not count.

After such an import, each instance imports the module itself. A name counts if it comes from os.getpid, uuid or
secrets.
"""

from __future__ import annotations

import atexit
import builtins
import contextlib
import gc
import io
import os
import random
import stat
import sys
import tempfile
import weakref
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from prl import process_tree
from prl.env_host.own_code import is_own, is_own_call

_MEMORY_DEVICES = 1  # the major number of /dev/null and /dev/urandom
_FORK_SAFE_THREAD = b"jemalloc_bg_thd\n"  # PyArrow's, which pandas imports


class _StandIn:
    """Unlike a function, it does not become a method in a class. Modules may keep it after its time."""

    def __init__(self, original: Callable[..., Any], replacement: Callable[..., Any]) -> None:
        self.__wrapped__ = original
        self.__name__ = original.__name__
        self.replacement: Callable[..., Any] | None = replacement

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        if self.replacement is None:
            return self.__wrapped__(*arguments, **keywords)
        return self.replacement(self.__wrapped__, *arguments, **keywords)


@contextlib.contextmanager
def replacing(replacements: dict[tuple[Any, str], Callable[..., Any]]) -> Iterator[None]:
    """Replaces functions of modules. A replacement gets the original function before its arguments."""
    stand_ins = {place: _StandIn(getattr(*place), replacement) for place, replacement in replacements.items()}
    for (module, name), stand_in in stand_ins.items():
        setattr(module, name, stand_in)
    try:
        yield
    finally:
        for (module, name), stand_in in stand_ins.items():
            stand_in.replacement = None
            if getattr(module, name) is stand_in:
                setattr(module, name, stand_in.__wrapped__)


def descriptors() -> dict[int, str]:
    """The path of each open descriptor."""
    paths = {}
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        with contextlib.suppress(OSError):  # the one with which the list was read is closed
            status = os.fstat(descriptor)
            if not stat.S_ISCHR(status.st_mode) or os.major(status.st_rdev) != _MEMORY_DEVICES:
                paths[descriptor] = os.readlink(f"/proc/self/fd/{descriptor}")
    return paths


def _threads_and_processes() -> set[int]:
    found = set(process_tree.descendants(os.getpid()))
    for thread in os.listdir("/proc/self/task"):
        with contextlib.suppress(OSError):
            if Path(f"/proc/self/task/{thread}/comm").read_bytes() != _FORK_SAFE_THREAD:
                found.add(int(thread))
    return found


class Footprint:
    def __init__(self) -> None:
        self.made: set[str] = set()  # files and folders, with those that were written anew
        self.written_anew: set[str] = set()  # files, also by libraries
        self.kept_open: set[str] = set()
        self.has_started_something = False  # a thread or a process
        self.has_exit_handler = False
        self.has_unique_name = False
        self.has_loaded_library = False  # with ctypes

    @property
    def is_memory_alone(self) -> bool:
        return not any(
            (self.made, self.kept_open, self.has_started_something, self.has_exit_handler, self.has_unique_name)
        )

    def _note_path(self, path: Any) -> None:
        if isinstance(path, (str, bytes, os.PathLike)):
            whole = os.path.realpath(os.fsdecode(path))
            is_temporary = tempfile.tempdir is not None and os.path.dirname(whole) == os.path.realpath(tempfile.tempdir)
            if not whole.startswith("/dev/") and (is_temporary or is_own_call()):
                self.made.add(whole)

    def _open(self, original: Any, file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> Any:
        # Whoever appends to a file and closes it has nothing of its own there.
        if "w" in mode or "x" in mode:
            self._note_path(file)
        if mode.replace("t", "") == "w" and isinstance(file, (str, os.PathLike)) and not str(file).startswith("/dev/"):
            self.written_anew.add(os.path.realpath(file))
        return original(file, mode, *arguments, **keywords)

    def _open_descriptor(self, original: Any, path: Any, flags: int, *arguments: Any, **keywords: Any) -> Any:
        if flags & (os.O_CREAT | os.O_APPEND) == os.O_CREAT:
            self._note_path(path)
        return original(path, flags, *arguments, **keywords)

    def _make_folder(self, original: Any, path: Any, *arguments: Any, **keywords: Any) -> None:
        original(path, *arguments, **keywords)
        self._note_path(path)

    def _setter_of(self, flag: str, counts: Callable[[], bool] = is_own_call) -> Callable[..., Any]:
        def call(original: Any, /, *arguments: Any, **keywords: Any) -> Any:
            if counts():
                setattr(self, flag, True)
            return original(*arguments, **keywords)

        return call

    @contextlib.contextmanager
    def noting(self) -> Iterator[None]:
        open_before = descriptors().items()
        running_before = _threads_and_processes()
        replacements: dict[tuple[Any, str], Callable[..., Any]] = {
            (builtins, "open"): self._open,
            (io, "open"): self._open,
            (os, "open"): self._open_descriptor,
            (os, "mkdir"): self._make_folder,
            (atexit, "register"): self._setter_of("has_exit_handler"),
            (os, "getpid"): self._setter_of("has_unique_name"),
            (os, "urandom"): self._setter_of("has_unique_name"),
            (random, "_urandom"): self._setter_of("has_unique_name"),
        }
        if ctypes := sys.modules.get("ctypes"):  # NumPy has imported it
            replacements[ctypes, "_dlopen"] = self._setter_of("has_loaded_library", lambda: True)
        with replacing(replacements):
            yield
        self.made -= {path for path in self.made if not os.path.exists(path)}
        self.kept_open |= {path for _, path in descriptors().items() - open_before}
        self.has_started_something |= not _threads_and_processes() <= running_before

    def note_finalisers(self) -> None:
        """Objects that act when the interpreter exits are exit handlers too."""
        kinds = set(map(type, gc.get_objects()))
        has_destructor = any(is_own(getattr(vars(kind).get("__del__"), "__module__", None)) for kind in kinds)
        finalisers = weakref.finalize._registry.values()  # type: ignore[attr-defined]
        has_finaliser = any(is_own(getattr(each.func, "__module__", None)) for each in finalisers)
        self.has_exit_handler |= has_destructor or has_finaliser
