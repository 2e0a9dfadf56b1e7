"""The tables of the algorithms as functions."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from experiments.criteria.definitions import Experiment
from plots.records import RecordSet
from plots.released.studies import declared_table
from plots.render.blocks import Table

_table = partial(declared_table, "rules")
lag_table = partial(_table, "D3.vtrace_lag")
forms_table = partial(_table, "D3.a3c")
agents_table = partial(_table, "D1.dqn")


def learning_tables(experiment: Experiment, records: RecordSet) -> list[Table]:
    return [_table(table, experiment, records) for table in ("rules.learning", "rules.final")]


def actors_tables(experiment: Experiment, records: RecordSet) -> list[Table]:
    return [_table(table, experiment, records) for table in ("D3.apex_rates", "D3.apex")]


def narrow_learning_table(experiment: Experiment, records: RecordSet) -> Table:
    """The table of learning for a terminal, with the algorithm and its goal in one column."""
    table = _table("rules.learning", experiment, records)
    kept = (2, 3, 4, 5, 7, 9)
    rows = []
    for row in table.rows:
        rows.append(replace(row, cells=(f"{row.cells[0]}: {row.cells[1]}", *(row.cells[index] for index in kept))))
    columns = ("algorithm", *(table.columns[index] for index in kept))
    return Table(table.id, table.title, columns, tuple(rows), frozenset(range(1, 6)))


def staleness_table(cells: list[dict[str, str]], records: RecordSet) -> Table:
    """The table of policy lag. Each item of `cells` has a row's `cell` (its configuration) and `label`."""
    return declared_table("rules", "D3.staleness", None, records, cells)
