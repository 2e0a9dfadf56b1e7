"""Estimates over seeds, with 95 % bootstrap intervals. Timings have their own in measuring/estimates.py.

Percentile bootstrap (Efron & Tibshirani 1993, chapter 13) with the expanded percentiles of Hesterberg, "What teachers
should know about the bootstrap" (2015), section 5.3: with n replicates the plain percentile interval is too short by
sqrt((n - 1) / n) and by normal instead of t quantiles, which matters at n = 5. Its tails are therefore taken at

  alpha' = Phi(-t_{0.975, n-1} * sqrt(n / (n - 1))).

With less than 5 replicates no percentile is so far out: the lowest resample, n times the lowest replicate, has a
probability of n^-n, and the mean of 3 lies outside of its replicates one time in four. There the interval is a t interval
with the bootstrap's standard error s_b (Hesterberg 2015, section 5.4),

  theta -+ t_{0.975, n-1} * sqrt(n / (n - 1)) * s_b,

of the logarithm where the quantity is above 0, as times, rates, shares and their ratios are. So it is with 5 replicates for
statistics that an outlier moves: percentiles of a mean cover 92 % there. Medians, interquartile means and whatever is computed
from them keep their percentiles. And so it is where an interval of far more than 95 % is
asked for, whose tail no resample lies in.

The generator is our own and starts from the same seed for every estimate: the same records give the same bytes.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import lru_cache

import numpy as np
from numpy.typing import ArrayLike, NDArray
from scipy import special

_RESAMPLES = 10_000
_SEED = 20_240_229
_TAIL = 0.025
ROUGH = 0.0  # as a confidence: the interval has its 95 % only if the replicates are about normal

# Takes one array for each group, resamples first, replicates second; returns one value for each resample.
Statistic = Callable[..., NDArray[np.float64]]


@dataclass(frozen=True)
class Estimate:
    """A value with its interval, of 95 % unless it was asked for otherwise, from n replicates; the interval is nan where n = 1."""

    value: float
    low: float
    high: float
    n: int
    confidence: float = 0.95  # less where so few replicates have no 95 % interval

    def scaled(self, factor: float) -> Estimate:
        bounds = sorted((self.low * factor, self.high * factor))
        return Estimate(self.value * factor, bounds[0], bounds[1], self.n, self.confidence)

    @property
    def caveat(self) -> str:
        """What to write after an interval that is announced as one of 95 %."""
        if self.confidence >= 0.95:
            return ""
        return " (rough)" if self.confidence == ROUGH else f" ({100 * self.confidence:.0f} % interval)"


def mean(samples: NDArray[np.float64]) -> NDArray[np.float64]:
    return np.asarray(samples.mean(axis=1))


def median(samples: NDArray[np.float64]) -> NDArray[np.float64]:
    """Infinity counts as larger than every number, so runs that never got there keep their place."""
    return np.median(samples, axis=1)


def interquartile_mean(samples: NDArray[np.float64]) -> NDArray[np.float64]:
    """The mean of the middle half (Agarwal et al. 2021, 'rliable')."""
    count = samples.shape[1]
    outside = count // 4
    halves = np.partition(samples, (outside, count - outside - 1), axis=1)
    return np.asarray(halves[:, outside : count - outside].mean(axis=1))


def ratio_of_means(samples: NDArray[np.float64]) -> NDArray[np.float64]:
    """For pairs (numerator, denominator) along the last axis. Not a number where neither ever got there."""
    means = samples.mean(axis=1)
    with np.errstate(invalid="ignore"):
        return np.asarray(means[:, 0] / means[:, 1])


def tail_probability(n: int, tail: float = _TAIL) -> float:
    """alpha' of the equation above; `tail` in the place of its 0.025."""
    return float(special.ndtr(-special.stdtrit(n - 1, 1 - tail) * math.sqrt(n / (n - 1))))


@lru_cache(maxsize=64)
def _drawn(sizes: tuple[int, ...], resamples: int) -> tuple[NDArray[np.int64], ...]:
    """Which replicates each resample of a group holds: the same for all groups of these sizes."""
    generator = np.random.default_rng(_SEED)
    return tuple(generator.integers(size, size=(resamples, size)) for size in sizes)


def bootstrap(
    groups: Sequence[ArrayLike],
    statistic: Statistic,
    tail: float = _TAIL,
    resamples: int | None = None,
    *,
    positive: bool = False,
) -> Estimate:
    """Groups are resampled independently; what belongs together (pairs) stands along further axes of one group. `tail`:
    what the interval leaves out at each end; a small one wants more than the usual number of resamples, or has a t interval.
    `positive`: of a quantity above 0."""
    samples = [np.asarray(group, dtype=np.float64) for group in groups]
    n = min(len(group) for group in samples)
    value = float(statistic(*(group[None] for group in samples))[0])
    if n < 2:
        return Estimate(value, math.nan, math.nan, n)
    drawn = _drawn(tuple(len(group) for group in samples), _RESAMPLES if resamples is None else resamples)
    values = statistic(*(group[replicates] for group, replicates in zip(samples, drawn, strict=True)))
    outside = tail_probability(n, tail)
    few = n == 5 and np.isfinite(values).all() and not _resists_outliers(samples, statistic, value)
    if few or max(n**-n, 1 / len(values)) > outside:
        return Estimate(value, *_t_interval(value, values, n, tail, positive), n, 0.95 if n >= 5 else ROUGH)
    # No interpolation: between a number and infinity there is nothing.
    low, high = np.quantile(values, [outside, 1 - outside], method="inverted_cdf")
    # No resample lies outside the replicates' range, which misses their median with probability 2 / 2^n.
    return Estimate(value, float(low), float(high), n, min(0.95, 1 - 2 ** (1 - n)) if len(samples) == 1 else 0.95)


def _resists_outliers(samples: list[NDArray[np.float64]], statistic: Statistic, value: float) -> bool:
    """Whether the value stays when the largest replicate of any group, or of either side of its pairs, grows."""
    for at, group in enumerate(samples):
        for column in np.ndindex(group.shape[1:]):
            moved, largest = group.copy(), (int(np.argmax(group[(slice(None), *column)])), *column)
            moved[largest] += 1 + abs(moved[largest])
            groups = [moved if other == at else one for other, one in enumerate(samples)]
            if float(statistic(*(one[None] for one in groups))[0]) != value:
                return False
    return True


def _t_interval(value: float, values: NDArray[np.float64], n: int, tail: float, positive: bool) -> tuple[float, float]:
    """From the statistic's value and its resamples; nan where some never got there."""
    if not np.isfinite(values).all():
        return math.nan, math.nan
    positive = positive and values.min() > 0
    deviation = float(np.std(np.log(values) if positive else values))
    reach = float(special.stdtrit(n - 1, 1 - tail)) * math.sqrt(n / (n - 1)) * deviation
    return (value * math.exp(-reach), value * math.exp(reach)) if positive else (value - reach, value + reach)
