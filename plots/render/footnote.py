"""Moves confidence levels other than 95 % into a footnote, since in a cell they would read like an efficiency."""

from __future__ import annotations

import re
from dataclasses import replace

from plots.render.blocks import Table
from plots.verdicts import Verdict

_LEVEL = re.compile(r"(?P<end>\](?: %)?) \((?P<level>[\d.]+ %)\)")
_MARK = "\N{SECTION SIGN}"
_ROUGH = re.compile(r"(\](?: %)?) \(rough\)")
ROUGH_NOTE = "† This interval is rough, since it rests on few independent runs."


def with_rough_marks(text: str) -> str:
    """The text with the mark of ROUGH_NOTE in place of each '(rough)'."""
    return _ROUGH.sub(r"\1†", text)


def with_footnote(table: Table) -> tuple[Table, str]:
    """The table with a mark in place of each confidence, and the footnote, which is '' if nothing is marked."""
    marks: dict[str, str] = {}

    def mark(found: re.Match[str]) -> str:
        return found["end"] + marks.setdefault(found["level"], _MARK * (len(marks) + 1))

    def marked(cell: str | Verdict) -> str | Verdict:
        if isinstance(cell, str) and _LEVEL.search(cell):
            return _LEVEL.sub(mark, cell)
        return cell

    rows = tuple(replace(row, cells=tuple(map(marked, row.cells))) for row in table.rows)
    footnote = " ".join(f"{sign} {level} confidence interval." for level, sign in marks.items())
    return replace(table, rows=rows), footnote
