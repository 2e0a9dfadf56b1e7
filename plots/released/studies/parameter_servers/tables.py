"""The tables of the parameter servers as functions."""

from collections.abc import Iterable
from dataclasses import replace

from experiments.planning.table import Values
from plots.estimates.declared import built_in_table
from plots.released.studies import front
from plots.render.blocks import Table
from plots.studies.tabular.tables import recorded_rows
from plots.tables.declared import filled_table
from plots.verdicts.rules import Rules

coordination_table = front("parameter_servers", "D2.coordination", runs="tabular")


def table_of(table: str, rules: Rules, rows: Iterable[Values] | None = None) -> Table:
    """The declared table of this id, filled from the caller's family of configurations."""
    view = built_in_table("parameter_servers", table)
    return filled_table(replace(view, prefix=rules.estimates.prefix), rules.records, rows)


def servers_table(tabular: Rules, group: str, identity: str, title: str) -> Table:
    rows = recorded_rows(tabular, {"groups": [group]})
    return replace(table_of("D2.servers", tabular, rows), id=identity, title=title)


def steps_table(tabular: Rules) -> Table:
    return table_of("D2.step_sizes", tabular)


def undone_table(tabular: Rules) -> Table:
    return table_of("D2.undone", tabular)
