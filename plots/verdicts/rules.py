"""A study's runs as its judge and its figures read them: what the records say of a configuration, by seed."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np
from numpy.typing import ArrayLike, NDArray

from prl.study.kinds import RETURN, SECONDS_TO_TARGET, STEPS, SUCCESS, measures
from prl.study.quantities import QUANTITIES, evaluation_returns
from prl.report.estimates.estimates import Estimates, censored_median
from prl.report.estimates.pairing import ratio_in_pairs
from plots.verdicts.evidence import Evidence, evidence_of, no_evidence, share_evidence
from prl.report.records import Record, RecordSet
from plots.verdicts import OVERSUBSCRIBED, Kind, Verdict, judge_above, not_judged, not_run
from prl.records import held_from
from prl.statistics import Estimate, bootstrap, interquartile_mean, mean, median

Quantity = Callable[[Record], float]
Criterion = Callable[[Estimate], Verdict] | Verdict  # a fixed verdict for a row that decides nothing
BESIDE = not_judged("beside it")
NO_CLAIM = not_judged("measured; no claim")
NO_PAIRS = not_run("no launches to compare")
UNPAIRED = not_judged(NO_PAIRS.reason)
final_return = QUANTITIES["final_return"]


def evaluated(record: Record) -> list[Record]:
    """The points of the curve that have an evaluation."""
    return [point for point in record["curve"] if point.get("evaluation_return") is not None]


def steps_to(record: Record, threshold: float, in_a_row: int = 1) -> float:
    return held_from(record, threshold, in_a_row, "steps")


def seconds_to(record: Record, threshold: float, in_a_row: int = 1) -> float:
    """Seconds of collecting and learning until `in_a_row` evaluations reach it; infinity if they never do."""
    return held_from(record, threshold, in_a_row, "seconds")


@measures(STEPS)
def steps_taken(record: Record) -> float:
    return float(record["counts"]["environment_steps"])


def seconds_taken(record: Record) -> float:
    return float(record["curve"][-1]["seconds"])


@measures(SECONDS_TO_TARGET)
def restricted_seconds_to_target(record: Record, target: float, in_a_row: int) -> float:
    """A seed that misses the target counts with its whole run."""
    return min(seconds_to(record, target, in_a_row), seconds_taken(record))


@measures(RETURN)
def mean_over_run(record: Record) -> float:
    """Mean of all evaluations' returns: the area under the learning curve."""
    return float(np.mean(evaluation_returns(record)))


def first_episode_steps(record: Record, above: float) -> float:
    """Steps until the end of the first training episode that returned more; infinity if none did, nan where the record
    does not say."""
    first = record.get("first_episode_above")
    if first is None or first["return"] != above:
        return math.nan
    return math.inf if first["steps"] is None else float(first["steps"])


@measures(SUCCESS)
def has_episode_above(record: Record, above: float) -> float:
    """1 or 0; nan where the record does not say."""
    steps = first_episode_steps(record, above)
    return steps if math.isnan(steps) else float(math.isfinite(steps))


def best_training_return(record: Record) -> float:
    """Best mean return of a round's training episodes."""
    return max((p["training_return"] for p in record["curve"] if p["training_return"] is not None), default=math.nan)


def initial_weights_note(runs: Sequence[Record]) -> str:
    """A sentence for runs of a document's listing that lack its initial weights, as older records do, or else ''."""
    if all(run["configuration"].get("hyperparameters", {}).get("uniform_initialisation") for run in runs):
        return ""
    return "These runs start from orthogonal weights, whereas the listing has PyTorch's default ones."


def steps_per_second(record: Record) -> float:
    return float(record["steps_per_second"])


@dataclass(frozen=True)
class Curve:
    """Interquartile mean over seeds and its 95 % band at each evaluation."""

    steps: NDArray[np.float64]
    value: NDArray[np.float64]
    low: NDArray[np.float64]
    high: NDArray[np.float64]


def curve_of(steps: ArrayLike, points: Sequence[Estimate]) -> Curve:
    value, low, high = (np.array([getattr(point, name) for point in points]) for name in ("value", "low", "high"))
    return Curve(np.array(steps, float), value, low, high)


@dataclass(frozen=True)
class Passage:
    """Until a threshold is held: medians over seeds, infinity where a seed never gets there. `held`: seeds whose final
    policy is still above it.

    All seeds have the same steps to get there, but not the same seconds. A seed that never did may have needed any time
    beyond its own end, so `seconds` are known up to `seconds_budget`, the shortest of those ends, and infinite above it."""

    steps: Estimate
    seconds: Estimate
    steps_budget: float
    seconds_budget: float
    reached: int
    held: int

    @property
    def n(self) -> int:
        return self.steps.n


@dataclass(frozen=True)
class Staleness:
    """Versions between the parameters that acted and those that learned, over the segments of all seeds. Workers that
    learn from their own segments have none."""

    lags: tuple[int, ...]
    shares: tuple[float, ...]

    @property
    def mean(self) -> float:
        return float(np.dot(self.lags, self.shares))

    @property
    def largest(self) -> int:
        return max(self.lags)

    def quantile(self, probability: float) -> int:
        below = np.cumsum(self.shares)
        return self.lags[int(np.searchsorted(below, probability - 1e-12))]


class Family:
    """The configurations whose names start with `family` and a dot. The methods take their names without that."""

    def __init__(self, records: RecordSet, family: str = ""):
        self.records = records
        self._prefix = f"{family}." if family else ""
        self.estimates = Estimates(records, self._prefix)
        self.method = self.estimates.method

    def runs(self, cell: str) -> dict[int, Record]:
        return self.records.runs.get(self._prefix + cell, {})

    def seeds(self, cell: str) -> list[Record]:
        return list(self.runs(cell).values())

    def exists(self, cell: str) -> bool:
        return self.records.cell(self._prefix + cell) is not None

    def definition(self, cell: str) -> dict[str, Any]:
        return self.records.plan["cells"][self._prefix + cell]

    def why_missing(self, cell: str) -> str:
        return self.records.missing.get(self._prefix + cell, "no such configuration in these records")

    def why_not(self, cells: Sequence[str]) -> Verdict | None:
        """Why these cells give no verdict, if they don't."""
        return next((not_run(self.why_missing(cell)) for cell in cells if not self.runs(cell)), None)

    def why_not_timed(self, cells: Sequence[str]) -> Verdict | None:
        """Why these cells give no verdict on speed, which also needs a core for each busy worker."""
        return Family.why_not(self, cells) or (OVERSUBSCRIBED if any(map(self.oversubscribed, cells)) else None)

    def oversubscribed(self, cell: str) -> bool:
        return any(record.get("oversubscribed") for record in self.seeds(cell))

    def values(self, cell: str, quantity: Quantity) -> list[float]:
        return [quantity(record) for record in self.seeds(cell)]

    def estimate(self, cell: str, quantity: Quantity) -> Estimate:
        """Of a timing."""
        return self.method.estimate(self.values(cell, quantity))

    def paired(self, numerator: str, denominator: str, quantity: Quantity) -> Estimate | None:
        """Ratio of cells whose launches ran side by side."""
        return ratio_in_pairs(self.method, self.runs(numerator), self.runs(denominator), quantity)

    def evidence(
        self, where: str, what: str, comparison: str, cells: Sequence[str], judge: Criterion, unpaired: Verdict = NO_PAIRS
    ) -> Evidence:
        """The comparison's estimate for `cells`, the subject and its baseline, with its verdict or why it has none."""
        estimate = self.estimates.of(comparison, *cells)
        if estimate is None:
            return no_evidence(where, what, self.why_not(cells) or unpaired)
        verdict = judge if isinstance(judge, Verdict) else judge(estimate)
        return evidence_of(where, what, estimate, self.why_not(cells) or verdict)


class Rules(Family):
    """The cells of the rules, or of a study, in a set of records; names without 'rules.'."""

    def __init__(self, records: RecordSet, family: str = "rules"):
        super().__init__(records, family)

    def steps_to(self, record: Record, threshold: float) -> float:
        return steps_to(record, threshold, self.method.in_a_row)

    def seconds_to(self, record: Record, threshold: float) -> float:
        return seconds_to(record, threshold, self.method.in_a_row)

    def mean(self, cell: str, quantity: Quantity) -> Estimate:
        return bootstrap([self.values(cell, quantity)], mean)

    def final(self, cell: str) -> Estimate:
        return bootstrap([self.values(cell, final_return)], interquartile_mean)

    def passage(self, cell: str, threshold: float) -> Passage:
        runs = self.seeds(cell)
        steps, seconds = ([to(run, threshold) for run in runs] for to in (self.steps_to, self.seconds_to))
        timed = censored_median("seconds", seconds, self.runs(cell))
        return Passage(
            steps=bootstrap([steps], median, positive=True),
            seconds=Estimate(timed.value, timed.low, timed.high, timed.n, timed.confidence),
            steps_budget=min(steps_taken(run) for run in runs),
            seconds_budget=timed.limit,
            reached=sum(math.isfinite(value) for value in steps),
            held=sum(final_return(run) >= threshold for run in runs),
        )

    def held_evidence(self, where: str, cell: str, parameters: dict[str, Any]) -> Evidence:
        """The share of seeds that hold `threshold_return`, which the study declares as its comparison `held`."""
        target = parameters["threshold_return"]
        what = f"seeds that hold {target:g}"
        if why := self.why_not([cell]):
            return no_evidence(where, what, why)
        return judged_share(where, what, self.estimates.of(f"{self._prefix}held", cell, target=target), parameters)

    def staleness(self, cell: str) -> Staleness:
        segments: dict[int, int] = {}
        for record in self.seeds(cell):
            for entry in record["staleness"]:
                segments[entry["lag"]] = segments.get(entry["lag"], 0) + entry["segments"]
        total = sum(segments.values())
        lags = sorted(segments)
        return Staleness(tuple(lags), tuple(segments[lag] / total for lag in lags))

    def curve(self, cell: str, axis: str, points: int) -> Curve:
        """The learning curve on `points` equal parts of the shortest run; seeds evaluated elsewhere are interpolated.
        `axis`: 'steps' or 'seconds'."""
        runs = [([point[axis] for point in evaluated(run)], evaluation_returns(run)) for run in self.seeds(cell)]
        first, last = max(at[0] for at, _ in runs), min(at[-1] for at, _ in runs)
        grid = np.geomspace(first, last, points) if first < last else np.array([last])
        returns = np.array([np.interp(grid, at, values) for at, values in runs])
        return curve_of(grid, [bootstrap([column], interquartile_mean) for column in returns.T])


def judge_reached(reached: int, seeds: int, seeds_at_least: int) -> Verdict:
    """Confirmed when every seed gets there, refuted when none does."""
    if seeds < seeds_at_least:
        return Verdict(Kind.INCONCLUSIVE, f"n = {seeds}")
    if reached == seeds:
        return Verdict(Kind.CONFIRMED)
    if reached == 0:
        return Verdict(Kind.REFUTED)
    return Verdict(Kind.INCONCLUSIVE, f"{reached}/{seeds} seeds")


def judged_share(where: str, what: str, share: Estimate, parameters: dict[str, Any]) -> Evidence:
    """Judges a share of seeds against `rate_line`. Where that is 0, as in an earlier criterion, all or none decide."""
    reached = round(share.value * share.n)
    if parameters["rate_line"]:
        verdict = judge_above(share, parameters["rate_line"])
    else:
        verdict = judge_reached(reached, share.n, parameters["seeds_at_least"])
    return share_evidence(where, f"{what} ({reached}/{share.n})", share, verdict)


def beside(evidence: Evidence) -> Evidence:
    """Marks a row that decides nothing. One without runs keeps its reason."""
    return replace(evidence, verdict=BESIDE) if evidence.n else evidence


def held_rows(rules: Rules, parameters: dict[str, Any], deciding: list[str]) -> tuple[list[Verdict], list[Evidence]]:
    """The verdicts of the deciding rows, and each row's share of seeds that hold the target."""
    held = {row["cell"]: rules.held_evidence(row["label"], row["cell"], parameters) for row in parameters["rows"]}
    verdicts = [evidence.verdict for cell, evidence in held.items() if cell in deciding]
    return verdicts, [evidence if cell in deciding else beside(evidence) for cell, evidence in held.items()]
