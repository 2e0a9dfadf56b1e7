"""Ape-X's replay rates, and what V-trace gains with a stale policy."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from prl.records import Record
from prl.report.estimates.measured import Measured
from prl.report.results import StudyResults
from prl.statistics import bootstrap, mean
from prl.study.kinds import QuantityKind, measures

from .common import mean_over_run


@measures(QuantityKind("1/s, or samples per insert", "timing"))
def replay_rate(record: Record, key: str) -> float:
    return float(record["replay"][key])


def vtrace_gain_over_lags(study: StudyResults) -> Iterator[Measured]:
    """Each seed's gain in the mean return over its run, averaged over the lags above 0."""
    cells = [f"lag-{form}-{lag}" for lag in study.parameters["lags"] if lag for form in ("corrected", "uncorrected")]
    runs = [study.records.runs.get(study.full_name(cell), {}) for cell in cells]
    seeds = sorted(set.intersection(*map(set, runs)))
    if seeds:
        returns = np.array([[mean_over_run(of_cell[seed]) for of_cell in runs] for seed in seeds])
        gains = (returns[:, ::2] - returns[:, 1::2]).mean(axis=1)
        yield study.derived("vtrace_gain_over_lags", bootstrap([gains], mean), cells)
