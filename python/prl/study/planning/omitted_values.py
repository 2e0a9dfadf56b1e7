"""Study files without their secrets and absolute paths, and the way back to a file that can run.

A file that prl writes has a digest after each <omitted>. It tells which of the values that the user gives again belongs
there, so that no run starts with a placeholder, or with another value than its records were made with.
"""

from __future__ import annotations

import hashlib
import os
import re
import sys
from collections import Counter
from pathlib import Path
from typing import Any

from prl.redaction import OMITTED, Redaction, digest, omitted_in, rewritten_study, sparing_prose

_TAG = re.compile(rf"{OMITTED}#(?:[0-9a-f]{{3}}){{1,2}}")
# So short a digest would sooner or later match a variable that has nothing to do with the study.
_VARIABLE_PREFIX = "PRL_VALUE"


def _long_tag(value: str) -> str:
    """For values whose digests are equal, and in the files of releases up to 0.9.0."""
    return f"{OMITTED}#{hashlib.sha256(os.fsencode(value)).hexdigest()[:6]}"


def _own_values(given: Any) -> set[str]:
    return {os.getcwd(), os.path.dirname(sys.executable), *omitted_in(given)}


def tagging(given: Any) -> Redaction:
    """The redaction that restored() undoes with the same options."""
    counts = Counter(map(digest, _own_values(given)))

    def tag(value: str) -> str:
        return _long_tag(value) if counts[digest(value)] > 1 else digest(value)

    return Redaction(tag, working_folder=tag(os.getcwd()))


def path_from(folder: Path, target: Path) -> str:
    """The relative path, or a tag if that would spell out where the target lies."""
    folder = folder.absolute()
    target = target.absolute()
    common = Path(os.path.commonpath([folder, target]))
    is_near = len(common.parts) > 2 and not Path.home().parent.is_relative_to(common)
    return os.path.relpath(target, folder) if is_near or common in (folder, target) else _long_tag(str(target))


def filled(text: str, given: Any) -> str:
    """Fills in the omitted values that are among the options `given`, the environment's variables and usual folders."""
    if not _TAG.search(text):
        return text
    values = _own_values(given)
    exported = [value for name, value in os.environ.items() if name.startswith(_VARIABLE_PREFIX)]
    by_tag = {_long_tag(value): value for value in (*os.environ.values(), *values)}
    by_tag |= {digest(value): value for value in (*exported, *values)}
    return _TAG.sub(lambda found: by_tag.get(found[0], found[0]), text)


def restored(source: str, given: Any = None) -> str:
    """The study with its omitted values filled in. Its sentences stay as they are, since pages are shared."""
    if not _TAG.search(source):
        return source
    restore = sparing_prose(lambda text, _name: filled(text, given), [source])
    return rewritten_study(source, restore, with_comments=False)


def check_complete(source: str) -> None:
    """Raises ValueError if something that the study runs is still omitted."""

    def check(text: str, name: str) -> str:
        if OMITTED in text and name not in ("title", "left_out"):
            raise ValueError(
                f"the file omits a value in '{text}': write it in, export it in a variable whose name begins with "
                f"{_VARIABLE_PREFIX}, or repeat the command that wrote the file, in the same working folder"
            )
        return text

    if OMITTED in source:
        rewritten_study(source, check, with_comments=False)
