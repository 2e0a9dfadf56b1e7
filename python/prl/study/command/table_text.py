"""Splits the text of a CSV file, or of a similar table, into its header and its rows."""

from __future__ import annotations

import codecs
import csv
import math
import re
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from prl.study.command.reports import SB3_STEPS, number_in

MOST_BYTES = 1 << 26
# These columns are defined as the environment steps of all workers.
TOTALS = (
    SB3_STEPS,
    "TotalEnvInteracts",  # Spinning Up
    *("Diagnostics/CumSteps", "CumSteps"),  # rlpyt
    *("num_env_steps_sampled_lifetime", "env_runners/num_env_steps_sampled_lifetime", "timesteps_total"),  # RLlib
)
_COUNT = re.compile(r"(?i)(\w+/)?((total|global|env|num)[_ ]?)*((time)?steps?|frames?)(_total)?")
_MOST_TITLE_LINES = 200


class Row(NamedTuple):
    line: int  # the number of its last line, from 1
    cells: dict[str, str]


@dataclass
class Table:
    separator: str = ","
    columns: list[str] = field(default_factory=list)
    counters: list[str] = field(default_factory=list)  # the columns that may hold the steps
    is_monitor: bool = False  # whether it is a monitor.csv of Stable-Baselines3, with a row for each episode
    repeated_columns: set[str] = field(default_factory=set)  # names of several columns whose values differ
    rows: list[Row] = field(default_factory=list)
    unread: list[str] = field(default_factory=list)  # lines that look like rows but are damaged


def text_of(path: Path) -> str:
    data = path.read_bytes()
    encoding = "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"
    return data.decode(encoding, errors="replace").replace("\r\n", "\n").replace("\r", "\n")


def _cells(line: str, separator: str) -> list[str]:
    try:
        cells = next(csv.reader([line.strip(" ")], delimiter=separator, skipinitialspace=True))
    except csv.Error:
        return []
    return [cell.strip() for cell in cells]


def _counters(columns: list[str], steps_tag: str) -> list[str]:
    for name in [steps_tag] if steps_tag else TOTALS:
        for column in columns:
            if column.lower() == name.lower():
                return [column]
    return [] if steps_tag else list(filter(_COUNT.fullmatch, columns))


def _header(line: str, steps_tag: str) -> Table | None:
    """A table without rows, if the line is a header."""
    for separator in "\t;,| ":
        columns = _cells(line.lstrip("#"), separator)
        if {"r", "l", "t"} <= set(columns) and steps_tag in ("", "l"):
            return Table(separator, columns, ["l"], is_monitor=True)
        counters = _counters(columns, steps_tag)
        if counters and len(columns) > 1 and all(math.isnan(number_in(column)) for column in columns):
            return Table(separator, columns, counters)
    return None


def _has_decimal_commas(lines: list[str], table: Table) -> bool:
    """Whether the rows' numbers have decimal commas. Step counts like 4,096 show that commas separate thousands."""
    if table.separator == ",":
        return False
    steps_column = table.columns.index(table.counters[0])
    rows = [_cells(line, table.separator) for line in lines if "," in line]
    rows = [row for row in rows if len(row) > steps_column and row[steps_column][:1].isdigit()]
    counts = [row[steps_column] for row in rows if "," in row[steps_column]]
    if counts and all(math.isfinite(number_in(count)) for count in counts):
        return False
    numbers = "\n".join(cell for row in rows for cell in row if re.fullmatch(r"[-+\N{MINUS SIGN}\d.,eE]+", cell))
    has_decimal_points = re.search(r"(?m)^[^.\n]*\.(\d\d?|\d{4,})$|,\d{3}\.", numbers)
    return "," in numbers and not has_decimal_points


def _end_of_row(lines: list[str], start: int, table: Table) -> int:
    """The index after a row's last line. A quoted cell may have line breaks, but a stray quote joins no lines."""
    if table.columns and lines[start].count('"') % 2:
        for last in range(start + 1, len(lines)):
            if lines[last].count('"') % 2:
                cells = _cells("\n".join(lines[start : last + 1]), table.separator)
                return last + 1 if len(cells) >= len(table.columns) else start + 1
    return start + 1


def read_table(lines: list[str], steps_tag: str) -> Table:
    """Parses the lines. If the header is repeated or changed further down, the table has the last one's columns."""
    csv.field_size_limit(MOST_BYTES)
    table = Table()
    has_decimal_commas = False
    end = 0
    while end < len(lines) and (table.columns or end < _MOST_TITLE_LINES):
        start = end
        end = _end_of_row(lines, start, table)
        text = "\n".join(lines[start:end])
        cells = _cells(text, table.separator)
        if has_decimal_commas:
            cells = [cell.replace(".", "").replace(",", ".") for cell in cells]
        row = dict(zip(table.columns, cells, strict=False))
        counts = [row.get(counter) for counter in table.counters]
        fills_columns = len(cells) >= sum(map(bool, table.columns)) and not any(cells[len(table.columns) :])
        if fills_columns and any(math.isfinite(number_in(count)) for count in counts):
            table.rows.append(Row(end, row))
            if len(row) < len(table.columns):
                pairs = zip(table.columns, cells, strict=False)
                table.repeated_columns.update(name for name, cell in pairs if cell != row[name])
        elif header := _header(text, steps_tag):
            if (header.separator, header.columns) != (table.separator, table.columns):
                has_decimal_commas = _has_decimal_commas(lines[end:], header)
                table = replace(header, rows=table.rows, unread=table.unread)
        elif len(cells) > 1 and any(count != "" for count in counts) and re.match(r"[^#]*\d", text):
            table.unread.append(text)
    return table
