"""The table of gossip's traffic as a function."""

from __future__ import annotations

import numpy as np

from experiments.criteria.definitions import Experiment
from plots.released.studies import declared_table
from plots.render.blocks import Table
from plots.verdicts.rules import Rules


def mean_of(values: list[float]) -> float:
    return float(np.mean(values))


def traffic_table(claim: Experiment, rules: Rules) -> Table:
    return declared_table("gossip", "D3.gossip", claim, rules.records)
