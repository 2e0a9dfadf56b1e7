"""Tells the files that a release of prl wrote from a user's, which no command may replace unless an option names it."""

from __future__ import annotations

import json
from pathlib import Path

from prl.errors import Error

# A later command may replace a document of these kinds. A run's record only shows that the folder is prl's.
_REPLACED_KINDS = (
    *("calibration", "comparison", "estimates", "limits", "modes"),
    *("plan", "regression check", "speed targets", "verdicts"),
)
_RECORD_KINDS = ("train", "command", "tune", "subject", "hosts", "simulation")
# prl removes Matplotlib's indentation. Releases up to 96d99820 did not, so their figures are known by the
# colour of the grid or of waiting time, or by the title of speedups.svg.
_SVG_MARKS = (b'\n<g id="figure_1">', b"#e4e7eb", b"#d0d7de", b"<!-- Speedup over serial with two workers")


class ForeignFileError(Error, ValueError):
    """A user's file has the name of one that the command writes."""


def _is_own_json(content: bytes, kinds: tuple[str, ...]) -> bool:
    try:
        document = json.loads(content)
    except ValueError:
        return False
    match document:
        case {"kind": kind, "schema_version": int()} if kind in kinds:
            return True
        case {"context": dict(context), "benchmarks": list(), **others} if not others:
            return "source_digest" in context or "other_load" in context
        case [{"script": _, "right": _}, *_]:  # benchmarks/diagnosis
            return True
    return False


def is_own(path: Path, kinds: tuple[str, ...] = _REPLACED_KINDS) -> bool:
    """Whether the file shows that prl wrote it. Markdown and CSV never do."""
    if not path.is_file():
        return False
    content = path.read_bytes()
    match path.suffix:
        case ".json":
            return _is_own_json(content, kinds)
        case ".html":
            return b"--confirmed-bg" in content  # a colour of the reports' style sheet
        case ".svg":
            is_undated = b"Matplotlib" in content and b"<dc:date>" not in content
            return is_undated and any(mark in content for mark in _SVG_MARKS)
        case ".pdf":
            # Releases up to 90f9ecc5 named no creator. They omitted the date, wrote an SVG of the same name, and
            # embedded TrueType fonts unless --style chose others.
            is_undated = b"Matplotlib" in content and b"/CreationDate" not in content
            is_marked = b"/Creator (prl)" in content or b"/CIDFontType2" in content
            return is_undated and (is_marked or is_own(path.with_suffix(".svg")))
        case ".tex":
            return content.startswith(rb"% The preamble needs \usepackage{array,booktabs,graphicx}.")
        case ".png":
            return b"tEXtCreator\0prl" in content
        case ".safetensors":
            return b'"prl":' in content
    return path.name == "plan.tar.xz"


def check_own(path: Path, *companions: Path, note: str = "") -> None:
    """Raises ForeignFileError if `path` holds something, and neither it nor a file written along with it is prl's."""
    holds_nothing = not path.is_file() or path.read_bytes() in (b"", b"{}")
    if holds_nothing or is_own(path) or any(is_own(other, _REPLACED_KINDS + _RECORD_KINDS) for other in companions):
        return
    raise ForeignFileError(f"{path} is not prl's and would be replaced: move it, or give another --output{note}")
