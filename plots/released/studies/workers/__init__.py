"""The table of the sweep as a function."""

from __future__ import annotations

from experiments.planning.study import Study
from plots.records import RecordSet
from plots.released.studies import declared_table
from plots.render.blocks import Table


def sweep_table(study: Study, records: RecordSet) -> Table:
    return declared_table("workers", "workers.sweep", study.experiment("workers.sweep"), records)
