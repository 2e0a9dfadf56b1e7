"""Builds the table of asynchronous parameter servers that train a neural network."""

from plots.records import Record
from plots.released.studies.parameter_servers.tables import table_of
from plots.render.blocks import Table
from plots.verdicts.rules import Rules
from plots.verdicts.rules import steps_per_second as steps_per_second

IDENTITY = "parameter_servers.networks"


def networks_table(tabular: Rules) -> Table:
    return table_of(IDENTITY, tabular)


def place(record: Record) -> str:
    if record["configuration"]["collect"] != "mpi":
        return "shared memory"
    shards = record["configuration"]["server_shards"]
    return f"{shards} MPI rank{'s' if shards > 1 else ''}"
