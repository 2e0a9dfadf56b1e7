"""Verdicts on a document's figures and claims, by the criteria of experiments/studies."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import Enum

from prl.report.estimates.measured import FAILED_CHECK, Measured, faults_of
from prl.measuring.decisions import Side, side_of
from prl.measuring.estimates import FEWEST
from prl.statistics import Estimate

REPLICATES_AT_LEAST = FEWEST
_CLEARLY = 1.05
# A 95 % interval that is this much wider leaves about the 0.25 % of error that an early look at a timing gets.
_FIRM = 1.55


class Kind(Enum):
    CONFIRMED = "confirmed"
    REFUTED = "refuted"
    MIXED = "mixed"
    INCONCLUSIVE = "inconclusive"
    NOT_RUN = "not run"
    NOT_JUDGED = "not judged"
    NOT_COMPARABLE = "not comparable"
    # Of a document's figures, which are never confirmed or refuted.
    MATCHED = "matched"
    EXCEEDED = "exceeded"
    NOT_REACHED = "not reached"
    ABOVE_OPTIMUM = "document above optimum"


@dataclass(frozen=True)
class Verdict:
    kind: Kind
    reason: str = ""
    words: str = field(default="", compare=False)  # what a table shows in place of the kind
    # Of an inconclusive one: with how many runs the interval would leave the threshold, if its centre stayed.
    runs_to_settle: float = field(default=0.0, compare=False)
    # The configurations of which further runs might change it (python/prl/study/running/settling.py).
    open_cells: frozenset[str] = field(default=frozenset(), compare=False)

    def __str__(self) -> str:
        return f"{self.kind.value}: {self.reason}" if self.reason else self.kind.value

    @property
    def is_close(self) -> bool:
        """Whether it decides a claim so narrowly that another run might decide it otherwise."""
        return bool(self.open_cells) and self.kind in (Kind.CONFIRMED, Kind.REFUTED, Kind.MIXED)

    def short(self) -> str:
        """For narrow tables: what was not judged says only why."""
        if self.words or self.kind is Kind.NOT_JUDGED:
            return self.words or self.reason
        return f"{self.kind.value}, {self.reason}" if self.reason else self.kind.value


def not_run(reason: str) -> Verdict:
    return Verdict(Kind.NOT_RUN, reason)


def not_judged(reason: str) -> Verdict:
    return Verdict(Kind.NOT_JUDGED, reason)


EMULATED = "emulated"  # the steps that decided had a cost added
NOT_RECORDED = "not recorded"  # the release that made the records did not measure what decides
OVERSUBSCRIBED = not_judged("oversubscribed")
BEATS_BOUND = Verdict(Kind.INCONCLUSIVE, "beats its bound")
FAILS_CHECK = Verdict(Kind.INCONCLUSIVE, FAILED_CHECK)
DESCRIPTION = Verdict(Kind.NOT_JUDGED, "the document describes a method", words="description")
NO_FIGURE = not_judged("–")  # the document has none


def _verdict(estimate: Estimate, low: float, high: float, kinds: dict[Side, Kind]) -> Verdict:
    if faults_of(estimate):
        return FAILS_CHECK
    verdict = _by_interval(estimate, low, high, kinds)
    if not isinstance(estimate, Measured) or _is_firm(estimate, low, high):
        return verdict
    return replace(verdict, open_cells=frozenset(estimate.cells))


def _is_firm(estimate: Estimate, low: float, high: float) -> bool:
    """Whether the interval is so clear of the thresholds that another run would hardly give another verdict."""
    if math.isfinite(estimate.value):
        below = _FIRM * (estimate.value - estimate.low)
        above = _FIRM * (estimate.high - estimate.value)
        estimate = replace(estimate, low=estimate.value - below, high=estimate.value + above)
    return side_of(estimate, low, high) is not Side.UNDECIDED


def resting_on(verdict: Verdict, parts: Iterable[Verdict]) -> Verdict:
    """The verdict, open to further runs of whatever its parts are open to."""
    return replace(verdict, open_cells=frozenset(cell for part in parts for cell in part.open_cells))


def _by_interval(estimate: Estimate, low: float, high: float, kinds: dict[Side, Kind]) -> Verdict:
    if estimate.n < REPLICATES_AT_LEAST:
        return Verdict(Kind.INCONCLUSIVE, f"n = {estimate.n}")
    if math.isnan(estimate.low) or math.isnan(estimate.high):
        return Verdict(Kind.INCONCLUSIVE, "no interval")
    if kind := kinds.get(side_of(estimate, low, high)):
        return Verdict(kind)
    line = min((low, high), key=lambda one: abs(one - estimate.value))
    reach = estimate.value - estimate.low if line < estimate.value else estimate.high - estimate.value
    # An interval shrinks with the root of the number of runs.
    runs = estimate.n * (reach / (estimate.value - line)) ** 2 if estimate.value != line else math.inf
    return Verdict(Kind.INCONCLUSIVE, runs_to_settle=max(runs, estimate.n + 1) if math.isfinite(runs) else math.inf)


def emulated(verdict: Verdict) -> Verdict:
    """Marks one that does not say already why it is what it is."""
    judged = verdict.kind not in (Kind.NOT_RUN, Kind.NOT_JUDGED, Kind.NOT_COMPARABLE)
    return replace(verdict, reason=EMULATED) if judged and not verdict.reason else verdict


def judge_within(estimate: Estimate, figure: float, tolerance: float) -> Verdict:
    """Confirmed when the interval lies within `tolerance` (relative) of the figure, refuted when wholly outside."""
    return judge_between(estimate, *sorted((figure * (1 - tolerance), figure * (1 + tolerance))))


def judge_figure(estimate: Estimate, figure: float, tolerance: float, higher_is_better: bool = True) -> Verdict:
    """Matched within `tolerance` (relative). Wholly outside it, exceeded on the better side and not reached on the other."""
    verdict = judge_within(estimate, figure, tolerance)
    if verdict.kind is Kind.REFUTED:
        return replace(verdict, kind=Kind.EXCEEDED if (estimate.low > figure) == higher_is_better else Kind.NOT_REACHED)
    return replace(verdict, kind=Kind.MATCHED) if verdict.kind is Kind.CONFIRMED else verdict


def judge_between(estimate: Estimate, low: float, high: float) -> Verdict:
    """Confirmed when the interval lies within low to high, refuted when wholly outside."""
    return _verdict(estimate, low, high, {Side.WITHIN: Kind.CONFIRMED, Side.ABOVE: Kind.REFUTED, Side.BELOW: Kind.REFUTED})


def judge_above(estimate: Estimate, line: float) -> Verdict:
    """Confirmed when the interval lies above the line, refuted when it lies below."""
    return _verdict(estimate, line, line, {Side.ABOVE: Kind.CONFIRMED, Side.BELOW: Kind.REFUTED})


def judge_below(estimate: Estimate, line: float) -> Verdict:
    return judge_above(estimate.scaled(-1.0), -line)


def judge_effect(gain: Estimate, reported: float, confirms_above: float = 0.0) -> Verdict:
    """Confirmed if there is a gain. Otherwise refuted if one as large as the document reports is excluded."""
    exists = judge_above(gain, confirms_above)
    if exists.kind is Kind.CONFIRMED:
        return exists
    as_reported = judge_above(gain, reported)
    if as_reported.kind is Kind.REFUTED:
        return as_reported
    return min(exists, as_reported, key=lambda verdict: verdict.runs_to_settle)


def beats_bound(over_bound: Estimate) -> bool:
    """Whether a speedup, given as a multiple of its bound, is clearly above it. Then something else differed between its runs."""
    return over_bound.low > 1 and over_bound.value > _CLEARLY


def all_of(verdicts: Iterable[Verdict]) -> Verdict:
    """A claim of several parts: refuted with any part, confirmed with all. What was not judged keeps its reason."""
    parts = list(verdicts)
    if firmly_refuted := [part for part in parts if part.kind is Kind.REFUTED and not part.open_cells]:
        return firmly_refuted[0]
    return resting_on(_worst(parts), parts)


def _worst(parts: list[Verdict]) -> Verdict:
    for kind in (Kind.REFUTED, Kind.MIXED, Kind.NOT_RUN, Kind.NOT_JUDGED, Kind.NOT_COMPARABLE):
        for part in parts:
            if part.kind is kind:
                return part
    reasons = dict.fromkeys(part.reason for part in parts if part.kind is Kind.INCONCLUSIVE)
    runs = max((part.runs_to_settle for part in parts), default=0.0)
    return Verdict(Kind.INCONCLUSIVE, " and ".join(filter(None, reasons)), runs_to_settle=runs) if reasons else Verdict(Kind.CONFIRMED)


def by_parts(verdicts: Iterable[Verdict]) -> Verdict:
    """A claim that states several things: mixed when one is confirmed and another refuted, otherwise as all_of()."""
    parts = list(verdicts)
    both = {Kind.CONFIRMED, Kind.REFUTED}
    if both <= {part.kind for part in parts if not part.open_cells}:
        return Verdict(Kind.MIXED)
    return resting_on(Verdict(Kind.MIXED) if both <= {part.kind for part in parts} else _worst(parts), parts)


def any_of(verdicts: Iterable[Verdict]) -> Verdict:
    """A claim with 'may': one setting confirms it, and no number of settings refutes it."""
    parts = list(verdicts)
    if confirmed := [part for part in parts if part.kind is Kind.CONFIRMED]:
        return resting_on(Verdict(Kind.CONFIRMED), confirmed if all(part.open_cells for part in confirmed) else [])
    runs = min((part.runs_to_settle for part in parts if part.runs_to_settle), default=0.0)
    return parts[0] if all(part.kind is Kind.NOT_RUN for part in parts) else resting_on(Verdict(Kind.INCONCLUSIVE, runs_to_settle=runs), parts)


def decide(by_regime: dict[str, Verdict], order: Iterable[str]) -> tuple[str, Verdict]:
    """The first regime of `order` whose verdict is one; the last of them if none is."""
    regime, verdict = "", not_run("no regime")
    for name in order:
        if name not in by_regime:
            continue
        regime, verdict = name, by_regime[name]
        if verdict.kind not in (Kind.NOT_RUN, Kind.NOT_JUDGED):
            break
    return regime, verdict
