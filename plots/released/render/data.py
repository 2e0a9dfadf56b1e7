"""CSV files of tables whose cells are plain text, from which the figures have to be read back."""

from __future__ import annotations

import re
from dataclasses import replace

from plots.render.blocks import Table
from plots.render.cells import Bounds, Number, inline
from plots.render.data import INTERVAL, table_csv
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
    """The two parts of '1.5 [1, 2]'. The interval is empty where there is none."""
    figure, bracket, rest = text.partition(" [")
    return figure, bracket.strip() + rest


def _ungrouped(text: str) -> str:
    return plain(text).replace(",", "") if _NUMBER.fullmatch(plain(text).removeprefix("+")) else text


def _bounds(text: str) -> Bounds:
    cell = Bounds(text)
    cell.ends = tuple(_ungrouped(end) for end in bounds_of(text))
    return cell


def _typed(table: Table, column: int, cell: str | Verdict) -> str | Verdict:
    if isinstance(cell, Verdict | Number) or column >= len(table.columns):
        return cell
    if column in table.with_intervals:
        figure, bounds = figure_and_interval(cell)
        return inline(_ungrouped(figure), _bounds(bounds))
    return _bounds(cell) if plain(table.columns[column]).startswith(INTERVAL) else _ungrouped(cell)


def render_csv(table: Table) -> str:
    table = table.data or table
    rows = []
    for row in table.rows:
        rows.append(replace(row, cells=tuple(_typed(table, column, cell) for column, cell in enumerate(row.cells))))
    return table_csv(replace(table, rows=tuple(rows)))
