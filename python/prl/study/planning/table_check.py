"""Reads a study's [[table]]s, and rejects wrong or misleading ones before anything runs."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from prl.study.planning.comparison import Declaration
from prl.study.planning.placeholders import PLACEHOLDER, fill
from prl.study.planning.size_limit import MOST_TABLE_ENTRIES, check_count
from prl.study.planning.study_file import check_names
from prl.study.planning.table import Column, DeclaredTable, Values, entry_count, is_planned, tables_of


def _check_row(table: DeclaredTable, row: Values, cells: Collection[str]) -> None:
    templates = [*table.needs, *(name for column in table.columns for name in (column.cell, column.baseline) if name)]
    texts = " ".join([*templates, *(column.text for column in table.columns)])
    used = [found["name"] for found in PLACEHOLDER.finditer(texts)]
    check_names("a row", "value", used, [*row, "workers"])
    check_names("a row's 'only'", "heading", row.get("only", ()), [column.heading for column in table.columns])
    # Rows from the study's parameters may have keys for its figures, and a column's function may read any key.
    if not table.parameters and not any(column.function for column in table.columns):
        check_names("a row", "key", row, [*used, *table.parameters, "only", "strong"])
    short = [cell.removeprefix(table.prefix) for cell in cells]
    for name in (fill(template, row) for template in templates):
        if table.prefix == f"{table.study}." and not is_planned(table.prefix + name, cells):
            check_names("", "configuration", [name], short)


def _check_baseline(table: DeclaredTable, column: Column, row: Values, declared: Sequence[Declaration]) -> None:
    """Requires the comparison to declare the row's baseline, so that its estimate is checked and exported."""
    subject = table.prefix + fill(column.cell, row)
    baselines = [name.removeprefix(table.prefix) for entry in declared for name in entry.baselines_of(subject)]
    wanted = fill(column.baseline, row)
    if wanted and wanted not in baselines and wanted != fill(column.cell, row):
        raise ValueError(f"the comparison {column.comparison} does not compare {subject} with '{wanted}'")
    if not wanted and len(baselines) > 1:
        raise ValueError(f"the comparison {column.comparison} has several baselines for {subject}: give 'baseline'")
    is_baseline = wanted or any(subject in entry.baseline for entry in declared)
    if not baselines and not is_baseline:
        raise ValueError(f"the comparison {column.comparison} does not have {subject} among its subjects")


def _check_column(table: DeclaredTable, column: Column, comparisons: Sequence[Declaration]) -> None:
    declared = [column.declaration] if column.declaration else []
    if column.comparison:
        names = [entry.id.removeprefix(f"{table.study}.") for entry in comparisons]
        check_names("", "comparison", [column.comparison.removeprefix(f"{table.study}.")], names)
        declared = [entry for entry in comparisons if entry.id == column.comparison]
        for row in () if isinstance(table.rows, str) else table.rows:
            if column.heading in row.get("only", [column.heading]):
                _check_baseline(table, column, row, declared)
    if column.format == "seeds" and any(entry.estimator != "share" for entry in declared):
        raise ValueError(f"the column '{column.heading}' has the format seeds, which needs the estimator share")


def _check_ids(table: DeclaredTable, taken: set[tuple[str, str]]) -> None:
    """Rejects invalid or repeated ids. `taken` has each estimate's id and subject so far, and gains this table's."""
    if not re.fullmatch(r"[\w.-]+", table.id + table.file):
        raise ValueError("its id names a file, so it takes only letters, digits, dots, hyphens and underscores")
    if table.file == "commands":
        raise ValueError("the report writes a table of this id itself: choose another")
    for declaration in (column.declaration for column in table.columns if column.declaration):
        added = {(declaration.id, subject) for subject in declaration.subjects}
        if taken & added:
            raise ValueError(f"two columns give their estimates the id {declaration.id}: change a heading or an id")
        taken.update(added)


def load_tables(
    study: str, data: Mapping[str, Any], cells: Collection[str], comparisons: Sequence[Declaration]
) -> tuple[DeclaredTable, ...]:
    """The tables of a study's parsed file. Raises ValueError, which names the table."""
    parameters = data.get("parameters", {})
    tables: list[DeclaredTable] = []
    taken = {(declaration.id, subject) for declaration in comparisons for subject in declaration.subjects}
    count = 0
    for entry in data.get("table", ()):
        if "function" in entry:
            continue
        try:
            count += entry_count(entry, parameters)
            check_count(count, MOST_TABLE_ENTRIES, "entries in its tables", "'rows', 'columns' or 'for_each'")
            made = tables_of(study, entry, parameters, cells)
            written = sum(isinstance(row, dict) for row in entry["rows"])
            if not all(table.rows for table in made) or max((len(table.rows) for table in made), default=0) < written:
                raise ValueError("it has no rows, or one that names none of the study's configurations")
            for table in made:
                _check_ids(table, taken)
                for row in () if isinstance(table.rows, str) else table.rows:
                    _check_row(table, row, cells)
                for column in table.columns:
                    _check_column(table, column, comparisons)
                tables.append(table)
        except ValueError as error:
            raise ValueError(f"table {entry['id']}: {error}") from error
    return tuple(tables)
