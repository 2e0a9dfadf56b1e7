"""The section on the algorithms, for any experiments."""

from __future__ import annotations

from experiments.criteria.definitions import Experiment
from plots.estimates.declared import built_in_studies
from plots.records import RecordSet
from plots.released.studies import declared_table
from plots.render.blocks import Block, Heading
from plots.studies import Stated as Stated
from plots.studies.rules.figures import all_figures


def rule_blocks(experiments: dict[str, Experiment], records: RecordSet, stated: Stated) -> list[Block]:
    blocks: list[Block] = [Heading(2, "Algorithms"), stated(experiments["rules.learning"])]
    for table in built_in_studies()["rules"].views:
        blocks.append(declared_table("rules", table.id, experiments[table.entry["experiment"]], records))
    return [*blocks, *filter(None, all_figures(experiments, records))]
