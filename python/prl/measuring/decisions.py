"""The one rule for verdicts: the whole interval decides."""

from __future__ import annotations

from enum import Enum

from prl.measuring.estimates import FEWEST, LOOKS, half_width
from prl.statistics import Estimate

PRECISION = 0.05


class Side(Enum):
    ABOVE = "faster"
    BELOW = "slower"
    WITHIN = f"equal within {100 * PRECISION:.0f} %"
    UNDECIDED = "undecided"


def side_of(estimate: Estimate, low: float, high: float) -> Side:
    """Where the interval lies relative to the range from low to high. Too few replicates decide nothing."""
    if estimate.n < FEWEST:
        return Side.UNDECIDED
    if estimate.low > high:
        return Side.ABOVE
    if estimate.high < low:
        return Side.BELOW
    return Side.WITHIN if low <= estimate.low and estimate.high <= high else Side.UNDECIDED


def compared(ratio: Estimate) -> Side:
    """Whether a ratio of speeds means faster, slower, equal or undecided. The result's `value` says it in words."""
    equal = side_of(ratio, 1 / (1 + PRECISION), 1 + PRECISION) is Side.WITHIN
    return Side.WITHIN if equal else side_of(ratio, 1.0, 1.0)


def may_stop(ratio: Estimate, threshold: float | None = None, precision: float = PRECISION) -> bool:
    """Whether this is a look at which the ratio is precise enough, or clear of a claim's threshold."""
    decided = threshold is not None and side_of(ratio, threshold, threshold) is not Side.UNDECIDED
    return ratio.n in LOOKS and (decided or half_width(ratio) <= precision)
