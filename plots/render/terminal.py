"""Tables for a terminal: aligned, by default no wider than 100 columns."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Container, Iterable
from dataclasses import replace
from itertools import zip_longest

from plots.render.blocks import Block, Command, Heading, Paragraph, Table, TableCommand
from plots.render.footnote import with_footnote
from plots.render.text import plain
from plots.verdicts import Verdict
from prl.text_table import GAP, table_line

WIDTH = 100
_NARROWEST = 15


def _plain(content: str | Verdict) -> str:
    return plain(content.short() if isinstance(content, Verdict) else content)


def _line_width(widths: list[int]) -> int:
    return sum(widths) + len(GAP) * (len(widths) - 1)


def _fit(widths: list[int], textual: list[int], width: int, narrowest: int = _NARROWEST) -> list[int]:
    """Narrows the widest textual columns until a line fits, or until none is wider than `narrowest`."""
    widths = list(widths)
    while _line_width(widths) > width:
        widest = max(textual, key=lambda column: widths[column])
        if widths[widest] <= narrowest:
            break
        widths[widest] -= 1
    return widths


def _parts(cell: str) -> list[str]:
    """A figure, its interval and the interval's caveat, which may each take a line."""
    return re.split(r" (?=\[)|(?<=[\]%]) (?=\()", cell) if " [" in cell else [cell]


def _wrapped(cell: str, width: int) -> list[str]:
    """A name such as all-reduce stays whole, unless the column is too narrow for a word."""
    is_narrow = any(len(word) > width for word in cell.split())
    return textwrap.wrap(cell, width, break_on_hyphens=is_narrow) or [""]


def _lines(
    cells: list[str], widths: list[int], numeric: frozenset[int], with_intervals: Container[int] = ()
) -> list[str]:
    wrapped = [
        _parts(cell) if i in with_intervals and len(cell) > width else _wrapped(cell, width)
        for i, (cell, width) in enumerate(zip(cells, widths, strict=True))
    ]
    return [table_line(parts, widths, numeric) for parts in zip_longest(*wrapped, fillvalue="")]


def _halves(table: Table) -> tuple[Table, Table]:
    """A table that is too wide as two, which both begin with the rows' names."""
    middle = (len(table.columns) + 1) // 2
    rest = table.with_columns([0, *range(middle, len(table.columns))])
    return table.with_columns(range(middle)), replace(rest, title="")


def render_table(table: Table, width: int = WIDTH) -> str:
    table, footnote = with_footnote(table)
    rows = [[_plain(cell) for cell in row.cells] for row in table.rows]
    header = [_plain(column) for column in table.columns]
    natural = [max(len(line[i]) for line in [header, *rows]) for i in range(len(header))]
    textual = [i for i in range(len(header)) if i not in table.numeric] or [0]
    # Headings wrap before any cell does.
    unbroken = [max(map(len, ["", *name.split(), *(row[i] for row in rows)])) for i, name in enumerate(header)]
    while natural != unbroken and _line_width(natural) > width:
        natural[max(range(len(natural)), key=lambda i: natural[i] - unbroken[i])] -= 1
    widths = _fit(natural, textual, width)
    if _line_width(widths) > width:
        # An interval may stand below its figure.
        parts = [
            [part for row in rows for part in (_parts(row[i]) if i in table.with_intervals else [row[i]])]
            for i in range(len(header))
        ]
        widths = _fit([max(map(len, ["", *name.split(), *parts[i]])) for i, name in enumerate(header)], textual, width)
    if _line_width(widths) > width and len(header) > 2:
        halves = [render_table(half, width) for half in _halves(table)]
        return "\n\n".join(halves) + "\n".join(["", *textwrap.wrap(footnote, width)])
    widths = _fit(widths, list(range(len(header))), width, narrowest=1)
    lines = [*textwrap.wrap(plain(table.title), width), *_lines(header, widths, table.numeric)]
    lines.append("-" * min(width, _line_width(widths)))
    for row in rows:
        lines += _lines(row, widths, table.numeric, table.with_intervals)
    lines += textwrap.wrap(footnote, width)
    return "\n".join(lines)


def blocks_for_terminal(blocks: Iterable[Block], width: int = WIDTH) -> str:
    """The headings, paragraphs, commands and tables among these blocks, in their order."""
    parts = []
    for block in blocks:
        if isinstance(block, Table):
            parts.append(render_table(block, width))
        elif isinstance(block, Command | TableCommand):
            parts[-1] += "".join(f"\n  {plain(line)}" for line in block.lines)
        elif isinstance(block, Heading | Paragraph):
            parts.append(textwrap.fill(plain(block.text), width, break_on_hyphens=False))
    return "\n\n".join(parts)
