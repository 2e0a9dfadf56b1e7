"""The one estimator of timings, and of the ratios within pairs: a trimmed mean that trims less as values accumulate.

Of fewer than 13 values it is the median, since only that has an interval which holds for any distribution. The interval
runs from the k-th smallest to the k-th largest of n values, and covers the median with probability

  1 - 2 P(B < k),  B ~ Binomial(n, 1/2)

(Hahn and Meeker, "Statistical Intervals", 1991, chapter 5). The whole range of five covers 93.75 %, and says so. Fewer
have only a rough interval, which reaches over both their range and Student's t interval of the logarithms.

From 13 values on it is the mean of the logarithms without the lowest and the highest tenth. A host that moves cores
gives a speedup two peaks, and a median jumps between them. With the deviation s_w of the winsorised values, and the
share h of the values that are kept, the interval is

  mean -+ t(h n - 1) s_w / (h sqrt(n))

(Tukey and McLaughlin, Sankhya A 25, 1963).

Timings that follow each other are correlated, so both intervals take n / (1 + 2 sum_j r_j) for n. The r_j are the
autocorrelations of the ranks, summed while the sums of two neighbouring ones stay positive (Geyer, "Practical Markov
chain Monte Carlo", 1992, section 3.3).

A measurement may stop early only at the sample sizes in LOOKS. The 5 % of error are divided over those and the last
look, so that all their intervals hold at once, whichever of them ends the measurement (Bonferroni). A measurement of a
planned size keeps the whole 5 %.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import astuple, dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray
from scipy import special

from prl.statistics import ROUGH, Estimate

LOOKS = (13, 26, 52, 104)
FEWEST = 3  # the fewest replicates that decide anything
_FEWEST_FOR_RANGE = 5  # the fewest values whose range has a coverage worth naming
ERROR = 0.05
_ERROR_OF_A_LOOK = 0.0025
_FEWEST_FOR_CORRELATION = 8
# The deviations of a pair's logarithmic ratio on a noisy machine, where the pairs are too few to tell their own.
_DEVIATION_OF_TIMINGS = 0.15
DEVIATION_OF_TURNS = 0.08  # launches that take short turns share most of the machine's noise
DEVIATION_OF_SEEDS = 0.5


@dataclass(frozen=True, kw_only=True)
class PairedEstimate(Estimate):
    """A ratio that keeps its pairs, from which victory.py decides."""

    ratios: tuple[float, ...]  # in the order of time
    tail: float  # the chance of error at each end of an interval
    deviation: float = _DEVIATION_OF_TIMINGS


def with_pairs(estimate: Estimate, ratios: Sequence[float], among: int, error: float = ERROR) -> PairedEstimate:
    return PairedEstimate(*astuple(estimate), ratios=tuple(ratios), tail=error / 2 / among)


def error_after(pairs: int, is_answered: bool) -> float:
    """The error that is left for the interval of a question which ends after so many pairs."""
    if is_answered:
        return _ERROR_OF_A_LOOK
    return ERROR - _ERROR_OF_A_LOOK * sum(look <= pairs for look in LOOKS)


def independent_values(values: Sequence[float]) -> int:
    """How many independent values would say as much as these, which are in the order of time."""
    n = len(values)
    if n < _FEWEST_FOR_CORRELATION or min(values) == max(values):
        return n
    ordered = np.sort(values)
    ranks = np.searchsorted(ordered, values, "left") + np.searchsorted(ordered, values, "right") - n
    correlations = np.correlate(ranks, ranks, "full")[n - 1 :] / np.dot(ranks, ranks)
    sums = correlations[: n - n % 2].reshape(-1, 2).sum(axis=1)
    inflation = 2 * float(np.dot(sums, np.cumprod(sums > 0))) - 1
    return max(FEWEST, round(n / max(1.0, inflation)))


def _reach(deviation: float, n: float, kept: float, tail: float) -> NDArray[np.float64]:
    reach = special.stdtrit(kept * n - 1, 1 - tail) * deviation / (kept * math.sqrt(n))
    return np.array([-reach, reach])


def typical(values: Sequence[float], among: int = 1, error: float | None = None) -> Estimate:
    """The typical value of timings in the order of time. The 95 % hold for `among` such intervals at once.

    Whoever knows how the measurement ended gives its `error`. Without it, the interval is one that may end a question.
    """
    n, ordered = len(values), np.sort(np.asarray(values, dtype=float))
    with np.errstate(invalid="ignore"):
        median = float(np.median(ordered))
    if n < 2 or np.isnan(ordered).any():
        return Estimate(median, math.nan, math.nan, n)
    if ordered[0] == ordered[-1] and math.isfinite(median):
        return Estimate(median, median, median, n)
    if error is None:
        error = error_after(n, is_answered=n in LOOKS)
    m, tail, finite = independent_values(values), error / 2 / among, np.isfinite(ordered).all()
    forth: Callable[[Any], Any] = np.log if ordered[0] > 0 else np.asarray
    back: Callable[[Any], Any] = np.exp if ordered[0] > 0 else np.asarray
    if n >= LOOKS[0] and finite:
        kept = forth(ordered[n // 10 : n - n // 10])
        deviation = np.clip(forth(ordered), kept[0], kept[-1]).std(ddof=1)
        low, high = back(kept.mean() + _reach(deviation, m, len(kept) / n, tail))
        return Estimate(float(back(kept.mean())), float(low), float(high), n)
    if k := int(np.sum(special.bdtr(np.arange(m), m, 0.5) <= tail)):
        k = int((k - 0.5) * n / m + 0.5)
        return Estimate(median, float(ordered[k - 1]), float(ordered[-k]), n)
    low, high = ordered[[0, -1]] if finite or m >= _FEWEST_FOR_RANGE else (math.nan, math.nan)
    if m >= _FEWEST_FOR_RANGE and (among == 1 or not finite):
        return Estimate(median, float(low), float(high), n, max(ROUGH, 1 - among * 2 ** (1 - m)))
    if finite:
        below, above = back(forth(ordered).mean() + _reach(forth(ordered).std(ddof=1), m, 1.0, tail))
        low, high = min(low, below), max(high, above)
    return Estimate(median, float(low), float(high), n, ROUGH)


def speedup(speeds: Sequence[float], baseline: Sequence[float], among: int = 1, error: float | None = None) -> Estimate:
    """The speedup in pairs of elements k. A single speed is compared with the whole baseline, without an interval."""
    pairs = min(len(speeds), len(baseline))
    below = np.median(baseline) if len(speeds) == 1 else np.asarray(baseline[:pairs], dtype=float)
    with np.errstate(divide="ignore", invalid="ignore"):
        ratios = list(np.asarray(speeds[:pairs], dtype=float) / below)
        if error is None:
            error = error_after(pairs, is_answered=pairs in LOOKS)
        return with_pairs(typical(ratios, among, error), ratios, among, error)


def geometric_mean(values: Sequence[float], among: int = 1) -> Estimate:
    """The geometric mean, with Student's t interval of the logarithms.

    It suits values whose logarithms are nearly normal, such as launches that each average many turns.
    """
    logarithms = np.log(values)
    n = len(values)
    centre = float(logarithms.mean())
    if n < 2:
        return Estimate(math.exp(centre), math.nan, math.nan, n)
    low, high = np.exp(centre + _reach(float(logarithms.std(ddof=1)), n, 1.0, ERROR / 2 / among))
    return Estimate(math.exp(centre), float(low), float(high), n, 1 - ERROR if n >= FEWEST else ROUGH)


def half_width(estimate: Estimate) -> float:
    """The half-width of a positive quantity's interval as a share of its middle, or NaN if there is none."""
    return math.sqrt(estimate.high / estimate.low) - 1 if estimate.low > 0 else math.nan


def log_speeds_without_drift[Key: Hashable](
    speeds: Mapping[Key, Mapping[int, float]],
) -> tuple[float, dict[Key, float]]:
    """A common level, and how far each subject lies above it in the median pass. `speeds` are by pass.

    The level of a pass is the mean of the subjects that were in most passes, so a drift of the machine cancels.
    """
    passes = max(speeds.values(), key=len).keys()
    steady = [[by_pass[index] for index in passes] for by_pass in speeds.values() if by_pass.keys() == passes]
    levels = dict(zip(passes, np.log(steady).mean(axis=0), strict=True))
    common = float(np.median(list(levels.values())))
    offsets = {}
    for key, by_pass in speeds.items():
        logarithms = np.log(list(by_pass.values()))
        offsets[key] = float(np.median(logarithms - [levels.get(index, common) for index in by_pass]))
    return common, offsets


def choose[Key: Hashable](speeds: Mapping[Key, Sequence[float]], passes: int | None = None) -> tuple[Key, int]:
    """The fastest subject, and how many first passes chose it. Those flatter the winner, so they are not reported.

    Without `passes` they are those that all ran, if some went on, or else the first half. Too few passes cannot be
    divided: then all choose, and 0 is returned.
    """
    fewest, most = min(map(len, speeds.values())), max(map(len, speeds.values()))
    if passes is None:
        passes = fewest if most >= fewest + FEWEST else fewest // 2 * (fewest - fewest // 2 >= FEWEST)
    choosing = {key: dict(enumerate(values[: passes or fewest])) for key, values in speeds.items()}
    _, offsets = log_speeds_without_drift(choosing)
    return list(speeds)[int(np.argmax(list(offsets.values())))], passes * (len(speeds) > 1)


def fastest_over_fastest[Key: Hashable](
    ours: Mapping[Key, Sequence[float]], theirs: Mapping[Key, Sequence[float]], passes: int | None = None
) -> tuple[Key, Key, Estimate]:
    """The fastest of each side, and their speedup in the pairs that did not choose them.

    Where all pairs had to choose, the interval is wide enough for any choice.
    """
    (one, chose_one), (other, chose_other) = choose(ours, passes), choose(theirs, passes)
    first, among = max(chose_one, chose_other), (1 if chose_one else len(ours)) * (1 if chose_other else len(theirs))
    if min(len(ours[one]), len(theirs[other])) <= first:
        first, among = 0, len(ours) * len(theirs)
    return one, other, speedup(ours[one][first:], theirs[other][first:], among)
