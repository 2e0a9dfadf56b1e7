"""Study files without their secrets and absolute paths, and the way back to a file that can run.

A file that prl writes has a short checksum after each <omitted>. It tells which of the values that the user gives
again belongs there, so that no run starts with a placeholder, or with another value than its records were made with.
"""

from __future__ import annotations

import hashlib
import os
import re
import sys
from pathlib import Path
from typing import Any

from prl.redaction import OMITTED, Redaction, rewritten, rewritten_study

_TAG = re.compile(rf"{OMITTED}#[0-9a-f]{{6}}")


def tag(value: str) -> str:
    return f"{OMITTED}#{hashlib.sha256(os.fsencode(value)).hexdigest()[:6]}"


def tagging() -> Redaction:
    return Redaction(tag, working_folder=tag(os.getcwd()))


def path_from(folder: Path, target: Path) -> str:
    """The relative path, or a tag if that would spell out where the target lies."""
    folder = folder.absolute()
    target = target.absolute()
    common = Path(os.path.commonpath([folder, target]))
    is_near = len(common.parts) > 2 and not Path.home().parent.is_relative_to(common)
    return os.path.relpath(target, folder) if is_near or common in (folder, target) else tag(str(target))


def restored(source: str, given: Any = None) -> str:
    """Fills in the omitted values that are among the options `given`, the environment's variables and usual folders."""
    if not _TAG.search(source):
        return source
    values = [os.getcwd(), os.path.dirname(sys.executable), *os.environ.values()]

    def note(value: str) -> str:
        values.append(value)
        return tag(value)

    rewritten(given, Redaction(note))
    by_tag = {tag(value): value for value in values}

    def restore(text: str, _name: str) -> str:
        return _TAG.sub(lambda found: by_tag.get(found[0], found[0]), text)

    return rewritten_study(source, restore, with_comments=False)


def check_complete(source: str) -> None:
    """Raises ValueError if something that the study runs is still omitted."""

    def check(text: str, name: str) -> str:
        if OMITTED in text and name not in ("title", "left_out"):
            raise ValueError(
                f"the file omits a secret or a path in '{text}': write it in, export it in a variable of any name, "
                "or repeat the command that wrote the file, in the same working folder"
            )
        return text

    if OMITTED in source:
        rewritten_study(source, check, with_comments=False)
