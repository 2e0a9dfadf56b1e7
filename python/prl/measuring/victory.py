"""Decides from their pairs whether one mode beats another, so that a faster launch can never cost a victory.

Student's t cannot promise that, since one very fast launch widens its interval at both ends. Wilcoxon's signed-rank
interval can. It runs from the k-th smallest to the k-th largest mean of two logarithmic ratios, and both ends only rise
with each ratio (Hollander and Wolfe, "Nonparametric Statistical Methods", chapter 3).

A few pairs have no such interval, because equal modes win all of n pairs with the chance 2^-n. Each pair must then be
won by a margin, which equal modes with the deviation s exceed n times in a row only with the allowed chance:

  margin = s Phi^-1(1 - tail^(1/n))

The deviation s is assumed. One that is taken from either side's launches could let a faster launch change the winner.
"""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray
from scipy import special

from prl.measuring.decisions import PRECISION, Side, compared
from prl.measuring.estimates import FEWEST, PairedEstimate
from prl.statistics import Estimate

_FEWEST_BATCHES = 13  # of a long series
# A batch holds at least two pairs once a series has the first of these lengths, and three from the second on.
_PAIRS_FOR_LARGER_BATCHES = (8, 15)
# A seed that misses its target gives a ratio of 0 or infinity, which is replaced so that means stay finite.
_LARGEST_RATIO = 1e9


def _batch_means(ratios: tuple[float, ...]) -> NDArray[np.float64]:
    """The logarithms of the ratios, averaged in batches because neighbours are correlated."""
    logarithms = np.log(np.clip(ratios, 1 / _LARGEST_RATIO, _LARGEST_RATIO))
    smallest_size = 1 + sum(len(ratios) >= pairs for pairs in _PAIRS_FOR_LARGER_BATCHES)
    batch_size = max(smallest_size, len(ratios) // _FEWEST_BATCHES)
    batches = np.array_split(logarithms, len(ratios) // batch_size)
    return np.array([batch.mean() for batch in batches])


def _critical_rank(n: int, tail: float) -> int:
    """The k of the signed-rank interval of n values, or 0 if they are too few."""
    chance_of_sum = np.ones(1)
    for rank in range(1, n + 1):
        chance_of_sum = (np.pad(chance_of_sum, (0, rank)) + np.pad(chance_of_sum, (rank, 0))) / 2
    return int(np.sum(np.cumsum(chance_of_sum) <= tail))


def is_victory(lead: Estimate) -> bool:
    """Whether the ratio is shown to be above 1, and is not shown to be within the precision."""
    if not isinstance(lead, PairedEstimate):
        return compared(lead) is Side.ABOVE
    if lead.n < FEWEST or np.isnan(lead.ratios).any():
        return False
    values = _batch_means(lead.ratios)
    first, second = np.triu_indices(len(values))
    means = np.sort(values[first] + values[second]) / 2
    if k := _critical_rank(len(values), lead.tail):
        low = means[k - 1]
        high = means[-k]
    else:
        margin = lead.deviation * special.ndtri(1 - lead.tail ** (1 / len(values)))
        low = means[0] - margin
        high = means[-1]
    return bool(low > 0 and high > math.log(1 + PRECISION))


def wins_every_pair(lead: Estimate) -> bool:
    """Whether every ratio is above 1, and the typical one is beyond the precision."""
    if not isinstance(lead, PairedEstimate) or lead.n < FEWEST:
        return False
    return lead.value > 1 + PRECISION and min(lead.ratios) > 1
