"""Fills the tables that a study's file declares (python/prl/study/planning/table.py) with its estimates."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator

from prl.study.planning.comparison import match
from prl.study.planning.configuration import fill, named_function
from prl.study.planning.table import Column, DeclaredTable, Values
from prl.report.estimates.measured import Measured
from prl.report.records import RecordSet
from plots.render import formats
from plots.render.blocks import Row, Table
from plots.render.cells import unless_uncertain, unreached_cell
from plots.render.data import INTERVAL
from plots.render.formats import NOTHING
from plots.render.text import literal
from plots.verdicts import Verdict
from plots.verdicts.rules import Rules


def _figure_and_bounds(column: Column, estimate: Measured) -> tuple[str, str]:
    if column.format == "seeds":
        return f"{round(estimate.value * estimate.n)}/{estimate.n}", formats.percent_interval(estimate)
    if column.format == "percent":
        digits = column.digits or 2
        return formats.percent(estimate.value, digits), formats.percent_interval(estimate, digits)
    if estimate.limit is not None:
        limit = column.scale * estimate.limit
        return formats.censored(estimate.value, limit), formats.censored_interval(estimate, limit)
    if words := unreached_cell(estimate):
        return words, formats.interval(estimate)
    if column.format == "number":
        return formats.number(estimate.value, column.digits or 3), formats.interval(estimate, column.digits or 3)
    figure = formats.size(estimate.value) if column.format == "size" else formats.whole(estimate.value)
    return figure, formats.whole_interval(estimate)


def _estimate(column: Column, rules: Rules, row: Values) -> Measured | None:
    cell = fill(column.cell, row)
    if column.declaration:
        return rules.estimates.measure(column.declaration, rules.estimates.prefix + cell, "")
    return rules.estimates.of(column.comparison, cell, fill(column.baseline, row)) if column.comparison else None


def _lacks_pairs(column: Column, rules: Rules, row: Values) -> bool:
    """Whether a comparison without an estimate has a baseline that is not this row's configuration."""
    if column.baseline:
        return fill(column.baseline, row) != fill(column.cell, row)
    cell = rules.estimates.prefix + fill(column.cell, row)
    declared = rules.estimates.declared(column.comparison) if column.comparison else []
    return any(name not in ("", cell) for entry in declared for name in entry.baselines_of(cell))


def _cells(table: DeclaredTable, column: Column, rules: Rules, row: Values) -> tuple[str | Verdict, ...]:
    """The row's cell in this column, and a second one if the interval has a column of its own."""
    nothing = (literal(column.otherwise) or NOTHING, NOTHING)[: 2 if column.interval == "column" else 1]
    if column.text:
        return (literal(fill(column.text, row)),)
    if column.heading not in row.get("only", [column.heading]):
        return nothing
    if column.shows == "runs":
        return (str(len(rules.seeds(fill(column.cell, row)))),)
    if column.shows == "oversubscribed":
        return ("yes" if rules.oversubscribed(fill(column.cell, row)) else "no",)
    if column.function:
        found = named_function(column.function)(rules, table.parameters | row | {"cell": fill(column.cell, row)})
    else:
        found = _estimate(column, rules, row)
    if found is None and _lacks_pairs(column, rules, row):
        found = NOTHING
    if not isinstance(found, Measured):
        return nothing if found is None else (found, *nothing[1:])
    estimate = found.scaled(column.scale)
    if column.shows == "n":
        return (str(estimate.n),)
    if column.shows == "bound":
        return (formats.number(math.nan if estimate.bound is None else estimate.bound),)
    figure, bounds = _figure_and_bounds(column, estimate)
    figure = unless_uncertain(figure, estimate)
    if column.interval == "column":
        return figure, bounds
    if column.interval:
        return (formats.inline(figure, bounds),)
    return (figure + estimate.caveat if estimate.faults else figure,)


def _row(table: DeclaredTable, rules: Rules, row: Values) -> Row:
    needed = [fill(name, row) for name in table.needs]
    cells: list[str | Verdict] = []
    if why := rules.why_not(needed):
        for column in table.columns:
            cells.append(literal(fill(column.text, row)) if column.text else NOTHING)
            cells += [NOTHING] if column.interval == "column" else []
        last = table.columns[-1]
        holds_verdicts = last.heading == "verdict" or (last.function and not last.numeric)
        cells[-1] = why if holds_verdicts else str(why)
        return Row(tuple(cells), measured=False)
    for column in table.columns:
        cells += _cells(table, column, rules, row)
    labels = next((index for index, column in enumerate(table.columns) if column.numeric), len(table.columns))
    if table.oversubscribed and labels and rules.oversubscribed(needed[0]):
        cells[labels - 1] = f"{cells[labels - 1]} ({literal(table.oversubscribed)})"
    return Row(tuple(cells), strong=bool(row.get("strong")))


def _for_each_worker_count(table: DeclaredTable, records: RecordSet, rows: Iterable[Values]) -> Iterator[Values]:
    """Expands a row whose configuration has {workers} in its name into one row for each planned worker count."""
    planned = getattr(records, "plan", {}).get("cells", {})
    for row in rows:
        name = table.prefix + fill(table.needs[0], row)
        if "{workers}" not in name:
            yield {"workers": planned.get(name, {}).get("workers", NOTHING)} | row
            continue
        for workers in sorted(int(found["workers"]) for cell in planned if (found := match(name, cell))):
            values = {"workers": workers}
            yield values | {key: fill(value, values) if isinstance(value, str) else value for key, value in row.items()}


def filled_table(table: DeclaredTable, records: RecordSet, rows: Iterable[Values] | None = None) -> Table:
    """Builds a declared table from the records. If `rows` are given, they replace the declared ones."""
    rules = Rules(records, table.prefix.removesuffix("."))
    if rows is None:
        rows = named_function(table.rows)(rules, table.parameters) if isinstance(table.rows, str) else table.rows
    headings: list[str] = []
    numeric: set[int] = set()
    with_intervals = set()
    for column in table.columns:
        first = len(headings)
        headings += [literal(column.heading), INTERVAL] if column.interval == "column" else [literal(column.heading)]
        if column.numeric:
            numeric.update(range(first, len(headings)))
        if column.interval == "inline":
            with_intervals.add(first)
    filled = tuple(_row(table, rules, row) for row in _for_each_worker_count(table, records, rows))
    return Table(table.id, literal(table.title), tuple(headings), filled, frozenset(numeric), frozenset(with_intervals))
