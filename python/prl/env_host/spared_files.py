"""Keeps a run's later imports of a module, as for an evaluation, from erasing the files that its first import made.

Such an import deletes no file, and one that it opens to write anew is a stand-in. A text file that stays open is a log,
and continues at the end of the real file. A closed stand-in is dropped if the real file begins with the same bytes.

    the user's code                                          prl
    opens a text file with "w" at its start, and keeps it    appends to it, and keeps each line whole
    also reads that file before it closes it                 stops (reading_back.py)
    writes a header that the file has, and closes it         leaves the file as it is
    deletes, truncates or rotates a file on import           skips that; a new command still deletes one short line
    keeps a file with "wb", "w+" or gzip in a constructor    gives that instance the file NAME.PID
    gives a file other contents in each import               asks for --instances-per-process; the first process owns it

A file may also hold a setting. So `prl evaluate` and --resume start it anew, unless its name has the word `log`, or it
is a CSV, TSV or JSONL file with the same header. Its earlier lines stay as NAME.PID.old.
"""

from __future__ import annotations

import builtins
import contextlib
import fcntl
import gc
import io
import logging
import os
import re
import stat
import sys
import time
import weakref
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any

from prl.env_host import reading_back
from prl.env_host.erased_files import has_log_name, is_named_log, keep_beside, may_be_log
from prl.env_host.footprint import replacing
from prl.env_host.own_code import is_own_call

_CLOCK_TICK = 0.01  # by which a file's time may lag, in seconds


def open_logs() -> list[Any]:
    """The files that the user's code appends to. Other processes may write them too, so each line is sent whole."""
    logs = []
    for each in gc.get_objects():
        if type(each) in (io.TextIOWrapper, io.BufferedWriter):
            with contextlib.suppress(OSError, ValueError, AttributeError):  # closed, or without a descriptor
                if fcntl.fcntl(each, fcntl.F_GETFL) & os.O_APPEND and stat.S_ISREG(os.fstat(each.fileno()).st_mode):
                    logs.append(each)
    for log in logs:
        if type(log) is io.TextIOWrapper and type(log.buffer) is io.BufferedWriter:
            log.reconfigure(line_buffering=True)
    return logs


def open_delayed_logs_at_once() -> None:
    """A handler with delay=True would empty its file in the middle of the run, when nothing spares it."""
    original = logging.FileHandler.__init__

    def construct(
        self: Any, filename: Any, mode: str = "a", encoding: Any = None, delay: bool = False, errors: Any = None
    ) -> None:
        may_open = "w" in mode and is_own_call() and os.path.isdir(os.path.dirname(os.path.abspath(filename)))
        original(self, filename, mode, encoding, delay and not may_open, errors)

    logging.FileHandler.__init__ = construct  # type: ignore[method-assign]


def _is_log(file: Any) -> bool:
    return type(file) is io.TextIOWrapper and not file.closed and not file.readable()


def _continue_log(file: Any, path: str, content: bytes) -> None:
    """Makes the open file, which has got this content so far, append to the path."""
    with open(path, "ab") as log:
        log.write(b"" if _has_header(path, content) else content)
        os.dup2(log.fileno(), file.fileno(), inheritable=False)


def _start_anew_unless_log(path: str, old: str, content: bytes) -> None:
    """`old` holds an earlier command's file. Unless its name says otherwise, it may be a setting that is read back."""
    if not is_named_log(path) and not (has_log_name(path) and _has_header(old, content)):
        size = os.path.getsize(old)
        if size > len(content) or not _begins_with(old, content[:size]):
            keep_beside(path, old)
        os.truncate(old, 0)


@contextlib.contextmanager
def restoring_logs() -> Iterator[None]:
    """For a command's first constructor, whose logs are not known yet. It may read what it writes: so no stand-ins."""
    suffix = f".{os.getpid()}"
    opened: dict[str, weakref.ref[Any]] = {}

    def open_anew(original: Any, file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> Any:
        is_named = isinstance(file, (str, os.PathLike)) and not str(file).startswith("/dev/")
        path = os.path.realpath(file) if is_named and "w" in mode else ""
        if not os.path.isfile(path) or not os.access(os.path.dirname(path), os.W_OK):
            return original(file, mode, *arguments, **keywords)
        if path not in opened:
            os.rename(path, path + suffix)
            opened[path] = lambda: None  # type: ignore[assignment]  # in case that opening fails
        result = original(file, mode, *arguments, **keywords)
        opened[path] = weakref.ref(result)
        os.chmod(path, stat.S_IMODE(os.stat(path + suffix).st_mode))
        return result

    has_failed = True
    try:
        with replacing({(builtins, "open"): open_anew, (io, "open"): open_anew}):
            yield
        has_failed = False
    finally:
        for path, reference in opened.items():
            file: Any = reference()
            if _is_log(file) and os.path.exists(path):
                file.flush()
                content = Path(path).read_bytes()
                _start_anew_unless_log(path, path + suffix, content)
                _continue_log(file, path + suffix, content)
                reading_back.watch(file, path, content)
            if _is_log(file) or has_failed:
                os.replace(path + suffix, path)
                continue
            # A closed file may be a log or scratch space, so the constructor has its way.
            with contextlib.suppress(OSError):
                if may_be_log(path + suffix) and os.path.getsize(path) < os.path.getsize(path + suffix):
                    keep_beside(path, path + suffix)
            os.remove(path + suffix)


def _begins_with(path: str, content: bytes) -> bool:
    with open(path, "rb") as file:
        return file.read(len(content)) == content


def _has_header(path: str, content: bytes) -> bool:
    """A comment before the header does not count, as Stable-Baselines3's Monitor puts its time there."""
    header = content.partition(b"\n")[2]
    with open(path, "rb") as file:
        is_commented = bool(header) and content.startswith(b"#") and file.readline(len(content)).startswith(b"#")
        return (is_commented and file.read(len(header)) == header) or _begins_with(path, content)


class SparedFiles:
    """Spares the files in `only`, or else all. The `first` process may rewrite those that are no logs.

    `after_training`, a name in `only` stands for all that differ from it in their numbers, as instances' logs do.
    """

    def __init__(
        self,
        only: Collection[str] | None = None,
        first: bool = False,
        after_training: bool = False,
        begins_command: bool = False,
        are_own: bool = False,
    ) -> None:
        self._are_own = are_own  # each instance has files of its own
        self._begins_command = begins_command  # no process of this command has the files open yet
        self.overwritten: list[str] = []  # the files that the import wanted to give another content
        self._after_training = after_training
        self._only = None if only is None else set(map(self._key, only))
        self._began = time.time() - _CLOCK_TICK
        self._appended: weakref.WeakSet[Any] = weakref.WeakSet()
        self._first = first or begins_command
        self._opened: dict[str, weakref.ref[Any]] = {}
        self._suffix = f".{os.getpid()}"
        self._written: set[str] = set()
        self._undeleted: set[str] = set()

    def _key(self, path: str) -> str:
        return re.sub(r"\d+", "0", path) if self._after_training else path

    def _is_earlier(self, whole: str) -> bool:
        """Whether the user's code is about to change a file that this import has not made."""
        is_made_here = any(f"{whole}/".startswith(f"{made}/") for made in self._written)
        return not is_made_here and os.path.exists(whole) and is_own_call()

    def _open(self, original: Any, file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> Any:
        if not isinstance(file, (str, os.PathLike)) or keywords.get("opener") or ("r" in mode and not self._opened):
            return original(file, mode, *arguments, **keywords)
        path = os.path.realpath(file)
        if "r" in mode:
            return original(path + self._suffix if path in self._opened else file, mode, *arguments, **keywords)
        if not os.path.isfile(path):
            self._written.add(path)
        if path in self._undeleted:
            mode = mode.replace("x", "w")
        is_spared = path not in self._written and (self._only is None or self._key(path) in self._only)
        # Whoever also reads the file, as a counter, needs it emptied.
        if "a" in mode and "+" not in mode and is_spared and is_own_call():
            appended = original(file, mode, *arguments, **keywords)
            appended.truncate = lambda size=0: size
            self._appended.add(appended)
            return appended
        if "w" not in mode or not is_spared or str(file).startswith("/dev/"):
            return original(file, mode, *arguments, **keywords)
        if path in self._opened and _is_log(self._opened[path]()):  # of another instance in this process
            self._settle(path, is_for_program=False)
        keywords["opener"] = lambda _, flags: os.open(path + self._suffix, flags, 0o666)
        opened = original(file, mode, *arguments, **keywords)
        self._opened[path] = weakref.ref(opened)
        return opened

    def _remove(self, original: Any, path: Any, *, dir_fd: int | None = None) -> None:
        whole = os.path.realpath(os.path.join("" if dir_fd is None else f"/proc/self/fd/{dir_fd}", os.fsdecode(path)))
        # What an earlier command has left may be in the way. Within a run, another instance may still need it.
        if not self._is_earlier(whole) or (self._after_training and not may_be_log(whole)):
            original(path, dir_fd=dir_fd)
        else:
            self._undeleted.add(whole)

    def _truncate(self, original: Any, path: Any, length: int) -> None:
        if length or isinstance(path, int) or not self._is_earlier(os.path.realpath(os.fsdecode(path))):
            original(path, length)

    def _rename(self, original: Any, src: Any, dst: Any, **keywords: Any) -> None:
        """Omits a move to a backup's name, such as log.1. Compiled code may have just written any other source."""
        old, new = (Path(os.fsdecode(each)) for each in (src, dst))
        if not keywords and old.name != new.name and self._is_earlier(os.path.realpath(old)):
            is_stale = old.stat().st_mtime < self._began
            if new.name.startswith(old.name) or (is_stale and old.name.partition(".")[0] in new.name):
                return
        original(src, dst, **keywords)

    def _open_descriptor(self, original: Any, path: Any, flags: int, *arguments: Any, **keywords: Any) -> Any:
        if flags & os.O_CREAT and not os.path.exists(path):
            self._written.add(os.path.realpath(os.fsdecode(path)))
        return original(path, flags, *arguments, **keywords)

    def _make_folder(self, original: Any, path: Any, *arguments: Any, **keywords: Any) -> None:
        whole = os.path.realpath(os.fsdecode(path))
        if whole not in self._undeleted:
            original(path, *arguments, **keywords)
            self._written.add(whole)

    def _settle(self, path: str, is_for_program: bool) -> None:
        stand_in = Path(path + self._suffix)
        file: Any = self._opened.pop(path)()
        is_open = file is not None and not file.closed
        if is_open:
            file.flush()
        content = stand_in.read_bytes()
        if _is_log(file):
            if self._begins_command:
                _start_anew_unless_log(path, path, content)
            elif self._are_own and is_for_program and os.path.getsize(path) > 0:
                keep_beside(path, path)
                os.truncate(path, 0)
            _continue_log(file, path, content)
            # Code that reads a program's output is waiting for a line, such as "ready".
            if not is_for_program:
                reading_back.watch(file, path, content)
        elif is_open or not _begins_with(path, content) or self._is_cut_short(path, content):
            self.overwritten.append(path)
            replaces = self._first and not (self._after_training and is_named_log(path))
            if replaces and self._after_training and os.path.getsize(path) > len(content):
                keep_beside(path, path)  # it may be a log all the same
            if replaces:
                stand_in.replace(path)
            if replaces or is_open:
                return
        elif self._begins_command and os.path.getsize(path) > len(content):
            reading_back.cut_if_read(path, len(content))
        stand_in.unlink()

    def _is_cut_short(self, path: str, content: bytes) -> bool:
        """Whether this may be a setting that has lost its last lines, and not the header of a log."""
        return self._begins_command and not has_log_name(path) and os.path.getsize(path) > len(content)

    def _settle_all(self, is_for_program: bool = False) -> None:
        for path in list(self._opened):
            self._settle(path, is_for_program)

    def _start_program(self, original: Any, *arguments: Any) -> Any:
        """A program knows nothing of stand-ins, and keeps any descriptor that it is given."""
        if original.__name__ == "system" or arguments[0] == "subprocess.Popen":
            self._settle_all(is_for_program=True)
        return original(*arguments)

    @contextlib.contextmanager
    def sparing(self) -> Iterator[None]:
        replacements: dict[tuple[Any, str], Any] = {(builtins, "open"): self._open, (io, "open"): self._open}
        replacements |= {(os, "system"): self._start_program, (sys, "audit"): self._start_program}
        if self._only is None:
            replacements |= {(os, name): self._rename for name in ("rename", "replace")}
            replacements[os, "truncate"] = self._truncate
        if self._only is None and (self._after_training or not self._first):
            replacements |= {(os, name): self._remove for name in ("remove", "unlink", "rmdir")}
            replacements |= {(os, "mkdir"): self._make_folder, (os, "open"): self._open_descriptor}
        try:
            with replacing(replacements):
                yield
        finally:
            for file in self._appended:
                del file.truncate
            self._settle_all()
