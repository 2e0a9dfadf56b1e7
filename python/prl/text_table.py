"""Rows of text as aligned columns, for every table that is printed in a terminal."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Container, Sequence
from io import StringIO

from rich.cells import cell_len
from rich.console import Console
from rich.table import Table
from rich.text import Text

GAP = "  "
_UNLIMITED = 100_000


def line_width(most: int) -> int:
    """The width of the terminal, up to `most` columns. A log gets `most`."""
    return min(most, shutil.get_terminal_size().columns) if sys.stdout.isatty() else most


def text_table(rows: Sequence[Sequence[str]], flush_right: Container[int], heading_rows: int = 1) -> str:
    """No cell is wrapped or cut, and none is read as markup."""
    table = Table.grid(padding=(0, len(GAP)))
    for index in range(len(rows[0])):
        table.add_column(justify="right" if index in flush_right else "left")
    for row in rows:
        table.add_row(*map(Text, row))
    console = Console(file=StringIO(), width=_UNLIMITED, color_system=None)
    with console.capture() as drawn:
        console.print(table)
    lines = [line.rstrip() for line in drawn.get().splitlines()]
    lines.insert(heading_rows, "-" * max(map(cell_len, lines)))
    return "\n".join(lines)
