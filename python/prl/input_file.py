"""Reads users' files and stored results within limits on size and nesting.

A file beyond a limit raises LimitError. Other faults raise OSError or ValueError, as the standard library does.
"""

from __future__ import annotations

import gc
import hashlib
import io
import json
import os
import re
import tomllib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from prl.errors import Error

FileName = str | os.PathLike[str]
MIB = 1 << 20
_START_BYTES = 128 * MIB


class LimitError(Error):
    """One line that names the file and the limit that it exceeds."""


@dataclass(frozen=True)
class Limit:
    what: str  # the kind of file, with its article
    mebibytes: int
    depth: int = 32

    def check_size(self, name: FileName, size: int) -> None:
        if size > self.mebibytes * MIB:
            raise LimitError(
                f"{name} is larger than {self.mebibytes:,} MiB, the limit for {self.what}: give a smaller file"
            )

    def too_deep(self, name: FileName) -> LimitError:
        return LimitError(
            f"{name} is nested more than {self.depth} deep, the limit for {self.what}: give a flatter file"
        )


SETTINGS = Limit("a file of settings", 1)  # runner/config/toml_file.cpp has the same numbers
STUDY = Limit("a study", 4)
POLICY_HEADER = Limit("a policy's header", 4)
SOURCE = Limit("a Python file", 64)
RESULT = Limit("a file of results", 512, depth=100)

_TOML_STRING_OR_COMMENT = re.compile(
    r"""
      "{3} [^\\]*? (?: \\. [^\\]*? )*? (?: "{3,5} | \\?\Z )
    | '{3} .*? (?: '{3,5} | \Z )
    | " [^"\\\n]* (?: \\. [^"\\\n]* )* "?
    | ' [^'\n]* '?
    | \# [^\n]*
    """,
    re.VERBOSE | re.DOTALL,
)


def chunks_of(path: FileName) -> Iterator[bytes]:
    """The content in pieces, for a digest of a file of any size."""
    with open(path, "rb") as file:
        while chunk := file.read(MIB):
            yield chunk


def digest_of_file(path: FileName) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


@contextmanager
def within(name: FileName, limit: Limit) -> Iterator[None]:
    """Refuses the file if reading or parsing it exhausts the stack or the memory."""
    try:
        yield
    except RecursionError:
        raise limit.too_deep(name) from None
    except MemoryError:
        raise LimitError(f"{name} needs more memory than this process may take: give a smaller file") from None


def read_bytes(path: FileName, limit: Limit) -> bytes:
    limit.check_size(path, os.stat(path).st_size)
    content = io.BytesIO()
    with within(path, limit):
        # A pipe or a device states no size.
        for chunk in chunks_of(path):
            limit.check_size(path, content.tell() + len(chunk))
            content.write(chunk)
        return content.getvalue()


def read_start(path: FileName) -> bytes:
    """Enough of a file to tell whether prl wrote it. Its pages, figures and tables are far shorter."""
    with open(path, "rb") as file:
        return file.read(min(os.stat(path).st_size, _START_BYTES))


def read_text(path: FileName, limit: Limit, errors: str = "strict") -> str:
    """The text of a file in UTF-8, without a byte order mark, and with the line ends of Unix."""
    with within(path, limit):
        return io.TextIOWrapper(io.BytesIO(read_bytes(path, limit)), "utf-8-sig", errors).read()


def _check_depth(level: list[Any], name: FileName, limit: Limit) -> None:
    for _ in range(limit.depth):
        # This call lists the members of all lists and dictionaries, far faster than a loop in Python.
        level = gc.get_referents(*level)
    if any(isinstance(value, list | dict) for value in level):
        raise limit.too_deep(name)


def parse_json(
    text: str | bytes, name: FileName, limit: Limit = RESULT, parse: Callable[[Any], Any] = json.loads
) -> Any:
    limit.check_size(name, len(text))
    with within(name, limit):
        document = parse(text)
        _check_depth([document], name, limit)
    return document


def load_json(path: FileName, parse: Callable[[str], Any] = json.loads) -> Any:
    return parse_json(read_text(path, RESULT), path, RESULT, parse)


def parse_toml(text: str, name: FileName, limit: Limit = STUDY) -> dict[str, Any]:
    limit.check_size(name, len(text))
    with within(name, limit):
        # tomllib needs quadratic time and memory for a dotted key, so its parts are counted first.
        if re.search(rf"(?:\.[^.=,\n]*){{{limit.depth}}}", _TOML_STRING_OR_COMMENT.sub("", text)):
            raise limit.too_deep(name)
        document = tomllib.loads(text)
        # As in the compiled program, the file's own table is no level.
        _check_depth(list(document.values()), name, limit)
    return document


def load_toml(path: FileName, limit: Limit = STUDY) -> dict[str, Any]:
    return parse_toml(read_text(path, limit), path, limit)
