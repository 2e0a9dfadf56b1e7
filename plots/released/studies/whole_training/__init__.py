"""Cells and explanations of the tables of whole trainings."""

from __future__ import annotations

import math

from plots.estimates.estimates import Estimates
from plots.records import RecordSet
from plots.render.formats import inline_cell
from plots.studies.whole_training.tables import seeds_at_target
from plots.verdicts.rules import Rules

COLUMNS_EXPLAINED = "A whole training is timed from launch to exit. The steady speedup omits start-up and evaluation."
CHOICE_EXPLAINED = "Bold rows are the modes that no other one beat, provided that the serial run was beaten."


def figure_of(records: RecordSet, comparison: str, cell: str) -> str:
    return inline_cell(Estimates(records).of(f"whole_training.{comparison}", cell))


def level_of(records: RecordSet, comparison: str, cell: str) -> float:
    estimate = Estimates(records).of(f"whole_training.{comparison}", cell)
    return estimate.value if estimate else math.nan


def seeds_held(records: RecordSet, cell: str) -> str:
    return seeds_at_target(Rules(records, ""), {"cell": cell})
