"""What the seeds of a configuration learn over time, and how stale their data is."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from prl.records import Record, evaluated
from prl.statistics import Estimate, bootstrap, interquartile_mean
from prl.study.quantities import evaluation_returns


def learning_curve(runs: Sequence[Record], axis: str, points: int) -> dict[float, Estimate]:
    """The interquartile mean of the returns at so many places on a logarithmic `axis`, 'steps' or 'seconds'.

    The places cover what all runs share, and a run that was evaluated elsewhere is interpolated.
    """
    curves = [([point[axis] for point in evaluated(run)], evaluation_returns(run)) for run in runs]
    first = max(places[0] for places, _ in curves)
    last = min(places[-1] for places, _ in curves)
    grid = np.geomspace(first, last, points) if first < last else np.array([last])
    returns = np.array([np.interp(grid, places, values) for places, values in curves])
    return {float(place): bootstrap([seeds], interquartile_mean) for place, seeds in zip(grid, returns.T, strict=True)}


@dataclass(frozen=True)
class Staleness:
    """The updates between the policy that acted and the one that learned, over the rollouts of all seeds."""

    lags: tuple[int, ...]  # empty where workers learn from their own rollouts
    shares: tuple[float, ...]

    @property
    def mean(self) -> float:
        return float(np.dot(self.lags, self.shares))

    def quantile(self, probability: float) -> int:
        return self.lags[int(np.searchsorted(np.cumsum(self.shares), probability - 1e-12))]


def staleness(runs: Sequence[Record]) -> Staleness:
    rollouts = Counter[int]()
    for run in runs:
        for entry in run["staleness"]:
            rollouts[entry["lag"]] += entry["segments"]
    lags = sorted(rollouts)
    return Staleness(tuple(lags), tuple(rollouts[lag] / rollouts.total() for lag in lags))
