"""Rows of text as aligned columns, for every table that is printed in a terminal."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Container, Sequence

GAP = "  "


def line_width(most: int) -> int:
    """The width of the terminal, up to `most` columns. A log gets `most`."""
    return min(most, shutil.get_terminal_size().columns) if sys.stdout.isatty() else most


def table_line(cells: Sequence[str], widths: Sequence[int], flush_right: Container[int]) -> str:
    columns = enumerate(zip(cells, widths, strict=True))
    return GAP.join(
        cell.rjust(width) if at in flush_right else cell.ljust(width) for at, (cell, width) in columns
    ).rstrip()


def text_table(rows: Sequence[Sequence[str]], flush_right: Container[int], heading_rows: int = 1) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = [table_line(row, widths, flush_right) for row in rows]
    lines.insert(heading_rows, "-" * max(map(len, lines)))
    return "\n".join(lines)
