"""The tables of tabular Q-learning as functions."""

from functools import partial

from plots.records import RecordSet
from plots.released.studies import declared_table
from plots.render.blocks import Table

speed_table = partial(declared_table, "tabular", "D1.tabular_speed", None)
error_table = partial(declared_table, "tabular", "D1.tabular_error", None)
agents_table = partial(declared_table, "tabular", "D1.tabular_agents", None)


def tabular_tables(records: RecordSet) -> list[Table]:
    """The tables that have rows."""
    return [table for table in (speed_table(records), error_table(records), agents_table(records)) if table.rows]
