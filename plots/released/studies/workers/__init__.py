"""The table of the sweep as a function."""

from __future__ import annotations

from experiments.planning.study import Study
from plots.records import RecordSet
from plots.released.studies import blocks as blocks
from plots.released.studies import declared_tables
from plots.released.studies import judge as judge
from plots.render.blocks import Table


def sweep_table(study: Study, records: RecordSet) -> Table:
    return declared_tables("workers", "workers.sweep", records, study.experiment("workers.sweep"))[0]
