"""A study's tables, as its file declares them: rows that name configurations, and columns that name estimates.

schema.py describes the keys of a [[table]], and prl/report/declared_tables.py fills it in.
"""

from __future__ import annotations

import inspect
import itertools
import math
import re
import tomllib
from collections.abc import Collection
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from prl.signatures import signature_of
from prl.study.kinds import SUCCESS
from prl.study.planning import schema
from prl.study.planning.comparison import Declaration, declarations_of, match
from prl.study.planning.placeholders import fill
from prl.study.planning.study_file import check_names, listed
from prl.study.quantities import QUANTITIES, QUANTITY_KINDS

Values = dict[str, Any]
_OF_AN_ESTIMATE = ("quantity", "estimator", "arguments", "id")


@dataclass(frozen=True)
class Column:
    """A column of a [[table]]. `text`, `cell` and `baseline` may have placeholders for a row's values."""

    heading: str
    text: str = ""
    comparison: str = ""
    declaration: Declaration | None = None  # made from the column's own `quantity`
    function: str = ""
    cell: str = "{cell}"
    baseline: str = ""
    shows: str = "value"
    format: str = "number"
    digits: int = 0  # 0 selects the format's default
    scale: float = 1.0
    interval: str = ""
    otherwise: str = ""  # the text in place of a missing estimate; a comparison uses it only in its baseline's row
    numeric: bool = True


@dataclass(frozen=True)
class DeclaredTable:
    id: str  # begins the ids of its columns' estimates
    file: str  # its name on the page and of its CSV file, which is the id unless the table gives another
    title: str
    study: str
    prefix: str  # the common start of the configurations' full names
    rows: tuple[Values, ...] | str  # the rows, or the module:function that makes them
    columns: tuple[Column, ...]
    needs: tuple[str, ...]  # a row is shown as not run unless all these configurations ran
    oversubscribed: str  # the text that is added to the label of a row with more busy workers than cores
    parameters: Values  # the study's [parameters], and the table's `for_each` values


@cache
def _column_sets() -> dict[str, list[Values]]:
    return tomllib.loads(Path(__file__).with_name("column_sets.toml").read_text(encoding="utf-8"))


def _parameter(value: Any, parameters: Values) -> Any:
    """Looks up a string among the study's parameters. Any other value is returned as it is."""
    if not isinstance(value, str):
        return value
    if not parameters:
        raise ValueError(f"the text '{value}' would name a parameter, but the study has no [parameters]")
    check_names("", "parameter", [value], parameters)
    return parameters[value]


def _entries(source: Any, parameters: Values) -> list[Values]:
    """Makes rows from a list or a TOML table. A table's item gives `key` and `value`, and a plain item `value`."""
    items = _parameter(source, parameters)
    if isinstance(items, dict):
        return [{"key": key, "value": value} for key, value in items.items()]
    if not isinstance(items, list):
        raise ValueError(f"rows cannot come from {items!r}: give a list or a table")
    return [item if isinstance(item, dict) else {"value": item} for item in items]


def _rows(source: Any, parameters: Values) -> list[Values]:
    """Expands `rows`: a list of rows and parameter names, or a TOML table of lists whose product is taken."""
    if not isinstance(source, dict):
        parts = [source] if isinstance(source, str) else source
        return [row for part in parts for row in ([part] if isinstance(part, dict) else _entries(part, parameters))]
    rows = []
    for combination in itertools.product(*(_entries(part, parameters) for part in source.values())):
        named = zip(source, combination, strict=True)
        rows.append({f"{name}_{key}": value for name, entry in named for key, value in entry.items()})
    return rows


def entry_count(table: Values, parameters: Values) -> int:
    """The rows times the columns of all tables that a [[table]] declares, without making them."""
    source = table["rows"]
    if isinstance(source, dict):
        rows = math.prod(len(_entries(part, parameters)) for part in source.values())
    elif isinstance(source, str) and ":" in source:
        rows = 1
    else:
        rows = sum(1 if isinstance(part, dict) else len(_entries(part, parameters)) for part in listed(source))
    return len(table.get("for_each", [{}])) * max(1, rows) * max(1, len(table["columns"]))


def _declaration(study: str, table: Values, column: Values, subjects: list[str], parameters: Values) -> Declaration:
    """Declares the estimate of a column with a `quantity`. Its id names the table and the column."""
    entry = {key: column[key] for key in _OF_AN_ESTIMATE if key in column}
    if column.get("format") == "seeds":
        if QUANTITY_KINDS.get(column["quantity"], SUCCESS) != SUCCESS:
            raise ValueError(
                f"the column '{column['heading']}' has the format seeds, which needs a quantity that is 0 or 1: "
                f"give another format for {column['quantity']}, or a quantity such as holds_target"
            )
        entry.setdefault("estimator", "share")
    arguments = dict(entry.get("arguments", {}))
    standard = QUANTITIES.get(column["quantity"])
    if "target" in table and inspect.isfunction(standard) and "target" in signature_of(standard).parameters:
        arguments.setdefault("target", table["target"])
    for key, value in arguments.items():
        is_reference = isinstance(value, str) and (key == "target" or value in parameters)
        arguments[key] = _parameter(value, parameters) if is_reference else value
    entry["arguments"] = arguments
    name = column.get("id") or re.sub(r"\W+", "_", column["heading"].replace("/", " per ")).strip("_")
    entry["id"] = f"{table['id'].removeprefix(f'{study}.')}.{name}"
    entry |= {"subjects": subjects, "prefix": table["prefix"], "optional": True}
    return declarations_of(study, entry)[0]


def _columns(study: str, table: Values, rows: list[Values], values: Values, parameters: Values) -> list[Column]:
    entries: list[Values] = []
    for entry in table["columns"]:
        check_names("", "set of columns", [entry] if isinstance(entry, str) else [], _column_sets())
        entries += _column_sets()[entry] if isinstance(entry, str) else [entry]
    columns = []
    for number, entry in enumerate(entries, 1):
        schema.validated(schema.Column, entry, f"column {number}")
        keys = {key: value for key, value in entry.items() if key not in _OF_AN_ESTIMATE}
        keys["heading"] = fill(entry["heading"], values)
        keys.setdefault("cell", table.get("cell", "{cell}"))
        keys.setdefault("numeric", "text" not in entry)
        if "comparison" in entry:
            keys["comparison"] = f"{study}.{fill(entry['comparison'], values)}"
        if "quantity" in entry:
            filled = [row for row in rows if keys["heading"] in row.get("only", [keys["heading"]])]
            patterns = [fill(pattern, values) for pattern in listed(table.get("subjects", ()))]
            subjects = patterns or [fill(keys["cell"], row) for row in filled]
            keys["declaration"] = _declaration(study, table, entry, subjects, parameters) if subjects else None
        columns.append(Column(**keys))
    return columns


def _filled(row: Values, values: Values) -> Values:
    only = row.get("only", [])
    if not isinstance(only, list) or not all(isinstance(heading, str) for heading in only):
        raise ValueError(f"a row's 'only' cannot be {only!r}: give a list of headings")
    return {key: fill(value, values) if isinstance(value, str) else value for key, value in row.items()}


def is_planned(name: str, cells: Collection[str]) -> bool:
    return "*" not in name and (name in cells or any(match(cell, name) or match(name, cell) for cell in cells))


def tables_of(study: str, entry: Values, parameters: Values, cells: Collection[str]) -> list[DeclaredTable]:
    """One table for each item of the entry's `for_each`, in a study with these configurations. Raises ValueError."""
    tables = []
    for values in entry.get("for_each", [{}]):
        table = {"prefix": "{study}."} | entry | {key: values[key] for key in ("target",) if key in values}
        table.setdefault("file", table["id"])
        table |= {key: fill(table[key], {"study": study} | values) for key in ("id", "file", "title", "prefix")}
        cell = table.get("cell", "{cell}")
        is_function = isinstance(table["rows"], str) and ":" in table["rows"]
        rows = [] if is_function else [values | _filled(row, values) for row in _rows(table["rows"], parameters)]
        # A product of lists, or a list that several tables share, may name configurations that the study lacks.
        if isinstance(table["rows"], dict) or len(entry.get("for_each", ())) > 1:
            rows = [row for row in rows if is_planned(table["prefix"] + fill(cell, row), cells)]
        declared = DeclaredTable(
            id=table["id"],
            file=table["file"],
            title=table["title"],
            study=study,
            prefix=table["prefix"],
            rows=table["rows"] if is_function else tuple(rows),
            columns=tuple(_columns(study, table, rows, values, parameters)),
            needs=(cell, *listed(table.get("needs", ()))),
            oversubscribed=table.get("oversubscribed", ""),
            parameters=values | parameters,
        )
        tables.append(declared)
    return tables
