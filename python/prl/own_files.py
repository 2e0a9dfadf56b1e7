"""Tells the files that a release of prl wrote from a user's, which no command may replace unless an option names it."""

from __future__ import annotations

import json
from pathlib import Path

from prl.errors import Error


class ForeignFileError(Error, ValueError):
    """A user's file has the name of one that the command writes."""


def _is_own_json(content: bytes) -> bool:
    try:
        document = json.loads(content)
    except ValueError:
        return False
    match document:
        case {"kind": str(), "schema_version": int()}:
            return True
        case {"context": dict(context), "benchmarks": list(), **others} if not others:
            return "source_digest" in context or "other_load" in context
        case [{"script": _, "right": _}, *_]:  # benchmarks/diagnosis
            return True
    return False


def is_own(path: Path) -> bool:
    """Whether the file shows that prl wrote it. Markdown, CSV, LaTeX and PDF never do."""
    if not path.is_file():
        return False
    content = path.read_bytes()
    match path.suffix:
        case ".json":
            return _is_own_json(content)
        case ".html":
            return b"--confirmed-bg" in content  # a colour of the reports' style sheet
        case ".svg":
            return b"Matplotlib" in content and b"<dc:date>" not in content  # Matplotlib adds a date by default
        case ".png":
            return b"Matplotlib" in content and b"pHYs\0\0\x12\x74" in content  # the 120 dpi of prl plot
        case ".safetensors":
            return b'"prl":' in content
    return path.name == "plan.tar.xz"


def check_own(path: Path, *companions: Path) -> None:
    """Raises ForeignFileError if `path` holds something, and neither it nor a file written along with it is prl's."""
    holds_nothing = not path.is_file() or path.read_bytes() in (b"", b"{}")
    if not holds_nothing and not any(map(is_own, (path, *companions))):
        raise ForeignFileError(f"{path} is not prl's and would be replaced: move it, or give another --output")
