"""How records become figures: the estimate over launches, and when a target return counts as reached.

Timings are medians over launches, since a few launches at half speed ruin a mean's interval. The interval runs from the
k-th smallest to the k-th largest launch. For any continuous distribution it covers the median with probability

  1 - 2 P(B < k),  B ~ Binomial(n, 1/2)

(Hahn & Meeker, "Statistical Intervals", 1991, chapter 5). k is the largest that gives 95 %. Five launches give 93.75 %
with k = 1. Fewer have no such interval, and get the t interval of python/prl/statistics.py.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from prl.statistics import Estimate, Statistic, bootstrap, mean, median, paired_ratio


def median_interval(values: Sequence[float]) -> Estimate:
    n = len(values)
    if n < 5 or any(map(math.isnan, values)):
        return bootstrap([values], median, positive=True)
    below = np.cumsum([math.comb(n, i) / 2**n for i in range(n)])
    k, ordered = max(1, int(np.sum(below <= 0.025))), sorted(map(float, values))
    return Estimate(float(np.median(ordered)), ordered[k - 1], ordered[-k], n)


@dataclass(frozen=True)
class Method:
    """Other values than the defaults give the earlier outcome of an amendment."""

    in_a_row: int = 5  # evaluations at or above a target
    medians: bool = True

    @property
    def centre(self) -> Statistic:
        return median if self.medians else mean

    def estimate(self, launches: Sequence[float]) -> Estimate:
        return median_interval(launches) if self.medians else bootstrap([launches], mean, positive=True)

    def ratio(self, numerators: Sequence[float], denominators: Sequence[float]) -> Estimate:
        """Of launches that ran in turns. A single numerator is compared with all denominators, without an interval."""
        if not self.medians:
            return paired_ratio(numerators, denominators)
        below = np.median(denominators) if len(numerators) == 1 else np.asarray(denominators, dtype=float)
        with np.errstate(divide="ignore", invalid="ignore"):
            return median_interval(list(np.asarray(numerators, dtype=float) / below))
