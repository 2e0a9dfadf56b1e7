"""The tables of tabular Q-learning as functions."""

from plots.records import RecordSet
from plots.released.studies import declared_tables
from plots.render.blocks import Table


def speed_table(records: RecordSet) -> Table:
    return declared_tables("tabular", "D1.tabular_speed", records)[0]


def error_table(records: RecordSet) -> Table:
    return declared_tables("tabular", "D1.tabular_error", records)[0]


def agents_table(records: RecordSet) -> Table:
    return declared_tables("tabular", "D1.tabular_agents", records)[0]


def tabular_tables(records: RecordSet) -> list[Table]:
    """The tables that have rows."""
    return [table for table in (speed_table(records), error_table(records), agents_table(records)) if table.rows]
