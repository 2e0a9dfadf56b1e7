"""Tells the files that a release of prl wrote from a user's, which no command may replace unless an option names it.

A file that stands alone says itself that prl wrote it. A report's folder lists its files (prl/report/output.py).
"""

from __future__ import annotations

from pathlib import Path

from prl.errors import Error
from prl.input_file import LimitError, load_json, read_start

# A later command may replace a document of these kinds. A run's record only shows that the folder is prl's.
_REPLACED_KINDS = ("calibration", "comparison", "estimates", "limits", "plan", "regression check", "verdicts")
_RECORD_KINDS = ("train", "command", "tune", "subject", "hosts", "simulation")
_SVG_MARK = b'\n<g id="figure_1">'  # prl removes Matplotlib's indentation


class ForeignFileError(Error, ValueError):
    """A user's file has the name of one that the command writes."""


def _is_own_json(path: Path, kinds: tuple[str, ...]) -> bool:
    try:
        document = load_json(path)
    except ValueError, LimitError:
        return False
    match document:
        case {"kind": kind, "schema_version": int()} if kind in kinds:
            return True
        case {"context": dict(context), "benchmarks": list(), **others} if not others:
            return "source_digest" in context or "other_load" in context
        case [{"script": _, "right": _}, *_]:  # tests/quality/diagnosis
            return True
    return False


def is_own(path: Path, kinds: tuple[str, ...] = _REPLACED_KINDS) -> bool:
    """Whether the file shows that prl wrote it. Markdown and CSV never do."""
    if not path.is_file():
        return False
    if path.suffix == ".json":
        return _is_own_json(path, kinds)
    content = read_start(path)
    match path.suffix:
        case ".html":
            return b'<meta name="generator" content="prl">' in content
        case ".svg":
            return _SVG_MARK in content and b"<dc:date>" not in content
        case ".pdf":
            return b"/Creator (prl)" in content
        case ".tex":
            return content.startswith(rb"% The preamble needs \usepackage{array,booktabs,graphicx}.")
        case ".png":
            return b"tEXtCreator\0prl" in content
        case ".safetensors":
            return b'"prl":' in content
    return path.name == "plan.tar.xz"


def check_own(path: Path, *companions: Path, note: str = "") -> None:
    """Raises ForeignFileError if `path` holds something, and neither it nor a file written along with it is prl's."""
    holds_nothing = not path.is_file() or (path.stat().st_size <= 2 and path.read_bytes() in (b"", b"{}"))
    if holds_nothing or is_own(path) or any(is_own(other, _REPLACED_KINDS + _RECORD_KINDS) for other in companions):
        return
    raise ForeignFileError(f"{path} is not prl's and would be replaced: move it, or give another --output{note}")
