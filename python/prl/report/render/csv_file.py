"""A table as CSV, with the page's labels and figures.

A column X with intervals comes with X_low, X_high, X_confidence and X_n. One with a figure that decides
nothing comes with X_mark. A unit stands in the heading.
"""

from __future__ import annotations

import csv
import io
import math
import re

from prl.report.estimates.measured import mark_of
from prl.report.numbers import Number, is_unreached
from prl.report.tables import Cell, Table, number_in
from prl.statistics import ROUGH

_INTERVAL_FIELDS = ("_low", "_high", "_confidence", "_n")
# A spreadsheet would run text that starts like this, unless all of it is a signed number.
_FORMULA = re.compile(r"(?![+-]\d+(\.\d+)?( %)?$)\s*[=+@-]")


def _text(cell: Cell) -> str:
    text = "" if cell is None else str(cell)
    return f"'{text}" if _FORMULA.match(text) else text


def _figure(found: Number, value: float, is_scaled: bool) -> str:
    if math.isnan(value):
        return ""
    if is_scaled:
        return found.rounded(value)
    return f"{float(found.rounded(value)) / found.scale:.12g}"


def _fields(found: Number, is_scaled: bool) -> list[str]:
    """The value, and the fields of its interval."""
    estimate = found.estimate
    if estimate is None:
        return [_figure(found, found.value, is_scaled), "", "", "", ""]
    if found.counts_seeds:
        return [str(round(estimate.value * estimate.n)), "", "", "", str(estimate.n)]
    if is_unreached(estimate) and getattr(estimate, "limit", None) is None:
        return ["", "", "", "", str(estimate.n)]
    has_confidence = estimate.confidence != ROUGH and not math.isnan(estimate.low)
    figures = [_figure(found, value, is_scaled) for value in (estimate.value, estimate.low, estimate.high)]
    return [*figures, f"{estimate.confidence:g}" if has_confidence else "", str(estimate.n)]


def _columns(heading: str, cells: list[Cell]) -> list[list[str]]:
    """The file's columns for one of the table's, each with its heading first."""
    numbers = [found for found in map(number_in, cells) if found]
    units = {found.unit for found in numbers}
    # Sizes and durations choose a unit for each value, and then the file has bytes and seconds.
    is_scaled = len(units) <= 1
    unit = min(units, default="")
    if not is_scaled:
        unit = "B" if unit.endswith("B") else "s"
    if unit and unit not in re.split(r"[\s(),]", heading):
        heading = f"{heading} ({unit})"
    suffixes = [""]
    if any(found.estimate and (found.shows_interval or found.counts_seeds) for found in numbers):
        suffixes += _INTERVAL_FIELDS
    columns = [[_text(heading + suffix)] for suffix in suffixes]
    for cell in cells:
        found = number_in(cell)
        fields = [_text(cell), "", "", "", ""] if found is None else _fields(found, is_scaled)
        for column, field in zip(columns, fields, strict=False):
            column.append(field)
    marks = [mark_of(found.estimate if found else None) for found in map(number_in, cells)]
    if any(marks):
        columns.append([_text(f"{heading}_mark"), *marks])
    return columns


def table_csv(table: Table) -> str:
    columns = []
    for index, heading in enumerate(table.columns):
        columns += _columns(heading, [row.cells[index] for row in table.measured])
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows(zip(*columns, strict=True))
    return text.getvalue()
