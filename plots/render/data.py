"""Tables as CSV. Numbers lose their thousands separators, and an interval becomes two columns."""

from __future__ import annotations

import csv
import io
import re

from plots.render.blocks import Table
from plots.render.formats import NOTHING
from plots.render.text import plain
from plots.verdicts import Verdict

_NUMBER = re.compile(r"(> )?-?(\d{1,3}(,\d{3})+|\d+)(\.\d+)?( %)?")


def value_of(text: str) -> float | None:
    """The number that a cell shows, with percentages as fractions; None for anything else, and for '> budget'."""
    found = _NUMBER.fullmatch(text)
    if not found or found[1]:
        return None
    return float(text.replace(",", "").replace(" %", "e-2"))


def bounds_of(text: str) -> tuple[str, str]:
    """Both ends of '[1, 2] %', each with the unit. Other text comes back as the first."""
    found = re.fullmatch(r"\[(.+), (.+)\]( %|)(?: \([^()]+\))?", text)
    return (found[1] + found[3], found[2] + found[3]) if found else (text, "")


def figure_and_interval(text: str) -> tuple[str, str]:
    """Of '1.5 [1, 2]'. The interval is empty where there is none."""
    figure, bracket, rest = text.partition(" [")
    return figure, bracket.strip() + rest


def _field(text: str) -> str:
    if _NUMBER.fullmatch(text.removeprefix("+")):
        return text.replace(",", "")
    # A spreadsheet would run such text as a formula.
    return f"'{text}" if text.lstrip().startswith(("=", "+", "-", "@")) else "" if text == NOTHING else text


def render_csv(table: Table) -> str:
    table = table.data or table
    names = [plain(column) for column in table.columns]
    split = [name.startswith("95 % interval") for name in names]
    header: list[str] = []
    for at, name in enumerate(names):
        parts = [f"{names[at - 1]} low", f"{names[at - 1]} high"] if split[at] else [name]
        for part in parts + [f"{name} low", f"{name} high"] * (at in table.with_intervals):
            header.append(f"{part} ({at + 1})" if part in header else part)

    def fields(at: int, cell: str) -> tuple[str, ...]:
        if at not in table.with_intervals:
            return bounds_of(cell) if split[at] else (cell,)
        figure, bounds = figure_and_interval(cell)
        return figure, *bounds_of(bounds)

    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(map(_field, header))
    for row in table.rows:
        cells = [plain(cell.short() if isinstance(cell, Verdict) else cell) for cell in row.cells[: len(names)]]
        writer.writerow(_field(part) for at, cell in enumerate(cells) for part in fields(at, cell))
    return text.getvalue()
