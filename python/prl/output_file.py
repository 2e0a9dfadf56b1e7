"""Files that commands write: whole or not at all, and never in place of an input."""

from __future__ import annotations

import glob
import os
import shutil
from collections.abc import Iterable
from pathlib import Path

from prl.errors import Error


def check_output(path: Path, inputs: Iterable[Path] = ()) -> None:
    """Raises Error if `path` is an input or cannot be written. Call it before the work, so that none is lost."""
    if path.exists() and any(other.exists() and path.samefile(other) for other in inputs):
        raise Error(f"{path} is an input and would be replaced: name another output")
    if path.is_dir() or not os.access(path.parent, os.W_OK):
        raise Error(f"{path} cannot be written: name a file in an existing folder")


def _has_ended(process: str) -> bool:
    """Whether the process is gone or is a zombie."""
    try:
        status = Path("/proc", process, "stat").read_bytes()
    except OSError:
        return not Path("/proc", process).exists()
    return status.rpartition(b")")[2].startswith(b" Z")


def _remove_abandoned_parts(target: Path) -> None:
    """Removes the partial files that killed processes left behind while they wrote `target`."""
    for part in target.parent.glob(f"{glob.escape(target.name)}.*.part"):
        writer = part.name[len(target.name) + 1 : -len(".part")]
        if writer.isdigit() and _has_ended(writer):
            part.unlink(missing_ok=True)


def replace_file(target: Path, content: bytes) -> None:
    """Puts a new file with the mode of the earlier one in its place, so that no reader ever sees half a file."""
    part = target.with_name(f"{target.name}.{os.getpid()}.part")
    try:
        with part.open("wb") as file:
            # The mode comes before the content, so that others can never read a private file's successor.
            if target.exists():
                shutil.copymode(target, part)
            file.write(content)
        part.replace(target)
    finally:
        part.unlink(missing_ok=True)


def write_output(path: Path, content: bytes) -> None:
    target = path.resolve()
    if path.exists() and not path.is_file():  # a pipe or a device cannot be replaced
        path.write_bytes(content)
        return
    _remove_abandoned_parts(target)
    replace_file(target, content)
