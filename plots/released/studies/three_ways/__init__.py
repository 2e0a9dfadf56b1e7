"""The tables of the three ways to parallelise as functions, and the earlier rule for seeds that reach a target."""

from __future__ import annotations

import math

from experiments.criteria.definitions import Experiment
from plots.released.studies import declared_table, front
from plots.render.blocks import Table
from plots.verdicts import REPLICATES_AT_LEAST, Verdict
from plots.verdicts.rules import Rules, judge_reached

ways_table = front("three_ways", "D3.ways")


def judge_passages(values: list[float]) -> Verdict:
    """Confirms the claim if every seed reaches the target, and refutes it if none does."""
    reached = sum(map(math.isfinite, values))
    return judge_reached(reached, len(values), REPLICATES_AT_LEAST)


def spread_table(experiment: Experiment, rules: Rules) -> Table:
    rows = []
    for setting in experiment.parameters["settings"]:
        for cell in sorted([setting["winner"], *setting["others"]]):
            rows.append({"cell": cell, "setting": setting["label"], "way": experiment.parameters["labels"][cell]})
    return declared_table("three_ways", "D3.spread", None, rules.records, rows)
