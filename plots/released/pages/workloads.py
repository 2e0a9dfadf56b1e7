"""The first page's section on real workloads."""

from __future__ import annotations

from plots.records import RecordSet
from plots.render.blocks import Block
from plots.studies.whole_training.headline import fastest_figure
from plots.studies.whole_training.tables import headline_table


def workload_blocks(records: RecordSet) -> list[Block]:
    return [*filter(None, [fastest_figure(records)]), headline_table(records)]
