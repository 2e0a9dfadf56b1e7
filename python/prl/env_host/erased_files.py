"""Keeps the content of a file that an environment's start erases, by whatever means, beside it as NAME.PID.old.

A shell, a database or compiled code cannot be intercepted, so the likely files are copied before the start and compared
after the first step and at the end. No file is put back, since another program may have changed it on purpose.

The likely files are the newest text files and SQLite databases, within the limits below. A copy is kept if a log or a
table has lost lines, or if another file has lost half of them. A deleted file is kept only if it is a database, a
table, or ends in .txt or .out, or if it or its folder is named as a log.
"""

from __future__ import annotations

import contextlib
import filecmp
import glob
import itertools
import os
import re
import shutil
import stat
import sys
import tempfile
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

_LOG_NAME = re.compile(r"(?<![a-z])logs?(?![a-z])", re.IGNORECASE)
_TABLE_SUFFIXES = (".csv", ".tsv", ".jsonl")
_MOST_ENTRIES = 2000  # of the search below one folder
_MOST_FILES = 32
_MOST_EARLIER_BYTES = 64 << 20  # of files that this command has not changed, which may well be data sets
_LONGEST_FLAG = 256  # in bytes
_DATABASE_HEADER = b"SQLite format 3\0"


class _Copy(NamedTuple):
    path: str
    descriptor: int  # of a file without a name
    status: os.stat_result
    rows: dict[str, int] | None  # of each table, if it is a database
    process: int
    is_of_this_command: bool

    @property
    def name(self) -> str:
        return f"/proc/self/fd/{self.descriptor}"


_copies: list[_Copy] = []


def is_named_log(path: str) -> bool:
    return _LOG_NAME.search(os.path.basename(path)) is not None


def has_log_name(path: str) -> bool:
    """A table may also be an input."""
    return is_named_log(path) or path.endswith(_TABLE_SUFFIXES)


def may_be_log(path: str) -> bool:
    """A lock or a flag has one line at most."""
    if not os.path.isfile(path) or not os.access(path, os.R_OK):
        return os.path.isdir(path) and bool(os.listdir(path))
    with open(path, "rb") as file:
        beginning = file.read(_LONGEST_FLAG + 1)
    return len(beginning) > _LONGEST_FLAG or len(beginning.splitlines()) > 1


def keep_beside(path: str, old: str, mode: int | None = None) -> None:
    """`old` holds what `path` had. Several processes may have seen the same loss."""
    if any(filecmp.cmp(old, other, shallow=False) for other in glob.glob(f"{glob.escape(path)}.*.old")):
        return
    names = (f"{path}.{number}.old" for number in itertools.count(os.getpid()))
    kept = next(name for name in names if not os.path.lexists(name))
    os.makedirs(os.path.dirname(path), exist_ok=True)
    shutil.copy(old, kept)
    if mode is not None:
        os.chmod(kept, stat.S_IMODE(mode))
    print(f"prl: the environment has erased {path}, whose earlier content is in {kept}", file=sys.stderr)


def _files_near(place: str) -> Iterator[str]:
    """The file itself, or the folder's nearest files, without hidden ones and Python's own."""
    waiting = [place]
    for path in itertools.islice(waiting, _MOST_ENTRIES):
        if os.path.islink(path) or not os.path.isdir(path):
            yield path
        elif len(waiting) < _MOST_ENTRIES:
            with contextlib.suppress(OSError), os.scandir(path) as entries:
                nearest = itertools.islice(entries, _MOST_ENTRIES)
                waiting += [entry.path for entry in nearest if not entry.name.startswith((".", "__"))]


def _newest_first(places: Iterable[str]) -> dict[str, float]:
    """When each file was last changed. SQLite may have changed only its write-ahead log."""
    changes = []
    for path in itertools.chain.from_iterable(map(_files_near, set(map(os.path.realpath, places)))):
        with contextlib.suppress(OSError):
            status = os.lstat(path)
            if stat.S_ISREG(status.st_mode) and not path.endswith((".py", ".old")):
                changes.append((status.st_mtime, path.removesuffix("-wal")))
    newest: dict[str, float] = {}
    for changed, path in sorted(changes, reverse=True):
        newest.setdefault(path, changed)
    return newest


@contextlib.contextmanager
def _database(path: str) -> Iterator[Any]:
    import sqlite3  # not every build of Python has it, and few runs need it

    if not os.path.isfile(path):
        raise FileNotFoundError(path)
    try:
        with contextlib.closing(sqlite3.connect(path, timeout=1)) as database:
            yield database
    except sqlite3.Error as error:
        raise OSError(error) from error


def _rows_of(database: Any) -> dict[str, int]:
    tables = database.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall()
    names = (name.replace('"', '""') for (name,) in tables)
    return {name: database.execute(f'SELECT count(*) FROM "{name}"').fetchone()[0] for name in names}


def _copy(path: str, is_named: bool, is_of_this_command: bool) -> None:
    with open(path, "rb") as file:
        beginning = file.read(_LONGEST_FLAG)
        is_database = beginning.startswith(_DATABASE_HEADER)
        if not is_database and not (may_be_log(path) and (is_named or b"\0" not in beginning)):
            return
        with tempfile.TemporaryFile() as copy:
            rows = None
            if is_database:
                with _database(path) as database:
                    rows = _rows_of(database)
                    copy.write(database.serialize())
            else:
                file.seek(0)
                shutil.copyfileobj(file, copy)
            status = os.fstat(file.fileno())
            _copies.append(_Copy(path, os.dup(copy.fileno()), status, rows, os.getpid(), is_of_this_command))


def copy_files(places: Iterable[str], since: float, has_earlier_command: bool) -> None:
    """Copies the newest logs and databases in these folders, and these files, if they were changed since that time."""
    places = list(places)
    end_watch()
    earlier_bytes = 0
    for path, changed in _newest_first(places).items():
        if len(_copies) == _MOST_FILES or (changed <= since and not has_earlier_command):
            return
        with contextlib.suppress(OSError, ImportError):
            size = 0 if changed > since else os.path.getsize(path)
            if earlier_bytes + size <= _MOST_EARLIER_BYTES:
                count = len(_copies)
                _copy(path, path in places, changed > since)
                earlier_bytes += size * (len(_copies) - count)


def _lines_of(path: str) -> int:
    with open(path, "rb") as file:
        return sum(1 for _ in file)


def _is_erased(copy: _Copy) -> bool:
    if copy.rows is not None:
        try:
            with _database(copy.path) as database:
                rows = _rows_of(database)
        except OSError:
            return True
        return any(rows.get(table, 0) < count for table, count in copy.rows.items())
    if not os.path.exists(copy.path):
        # Whoever deletes any other file wants it gone.
        is_text = copy.path.endswith((".txt", ".out"))
        return is_text or has_log_name(copy.path) or has_log_name(os.path.dirname(copy.path))
    size = os.path.getsize(copy.path)
    if size >= copy.status.st_size:
        return False
    lines, earlier_lines = _lines_of(copy.path), _lines_of(copy.name)
    if earlier_lines == 1:  # as in JSON
        return 2 * size <= copy.status.st_size
    # A file that is written anew with about as many lines is a setting or scratch space.
    return lines < earlier_lines if has_log_name(copy.path) else 2 * lines <= earlier_lines


def _drop(copies: list[_Copy]) -> None:
    for copy in copies:
        _copies.remove(copy)
        os.close(copy.descriptor)


def keep_erased() -> None:
    """A fork leaves its parent's copies to the parent."""
    for copy in list(_copies):
        with contextlib.suppress(OSError):
            if copy.process == os.getpid() and _is_erased(copy):
                keep_beside(copy.path, copy.name, copy.status.st_mode)
                _drop([copy])


def end_start() -> None:
    """A resumed run may last for hours, in which the user is free to edit other files."""
    keep_erased()
    _drop([copy for copy in _copies if not copy.is_of_this_command and not has_log_name(copy.path)])


def end_watch() -> None:
    keep_erased()
    _drop(list(_copies))
