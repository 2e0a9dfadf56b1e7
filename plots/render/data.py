"""Tables as CSV. Numbers have no thousands separators, and an interval becomes two columns."""

from __future__ import annotations

import csv
import io
import re

from plots.render.blocks import Table
from plots.render.cells import NOTHING, Bounds, Number, WithBounds
from plots.render.text import plain
from plots.verdicts import Verdict

INTERVAL = "95 % interval"
# A spreadsheet would run text that starts like this, unless all of it is a signed number.
_FORMULA = re.compile(r"(?![+-]\d+(\.\d+)?( %)?$)\s*[=+@-]")


def _field(cell: str | Verdict) -> str:
    if isinstance(cell, Number):
        text = cell.form.digits(cell.value, separator="") + cell.form.unit
    else:
        text = plain(cell.short() if isinstance(cell, Verdict) else cell)
    if text == NOTHING:
        return ""
    return f"'{text}" if _FORMULA.match(text) else text


def _ends(cell: str | Verdict) -> tuple[str | Verdict, ...]:
    """Text in the place of an interval, such as why there is none, takes the first of the two columns."""
    if isinstance(cell, Bounds):
        return cell.ends or ("", "")
    return cell, ""


def _parts(table: Table, column: int, cell: str | Verdict) -> tuple[str | Verdict, ...]:
    if column in table.with_intervals:
        return (cell.figure, *_ends(cell.bounds)) if isinstance(cell, WithBounds) else (cell, "", "")
    return _ends(cell) if table.columns[column].startswith(INTERVAL) else (cell,)


def _header(table: Table) -> list[str]:
    """Returns the CSV header. A repeated heading gets its column's number appended."""
    header: list[str] = []
    for column, name in enumerate(table.columns):
        names = [name]
        if name.startswith(INTERVAL):
            names = [f"{table.columns[column - 1]} low", f"{table.columns[column - 1]} high"]
        if column in table.with_intervals:
            names += [f"{name} low", f"{name} high"]
        for part in names:
            header.append(f"{part} ({column + 1})" if part in header else part)
    return header


def table_csv(table: Table) -> str:
    table = table.data or table
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(map(_field, _header(table)))
    for row in table.rows:
        cells = row.cells[: len(table.columns)]
        writer.writerow(_field(part) for column, cell in enumerate(cells) for part in _parts(table, column, cell))
    return text.getvalue()
