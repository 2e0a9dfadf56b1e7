"""Gossip without learning: the factor by which a meeting shrinks the disagreement, held against theory."""

from __future__ import annotations

import math
from dataclasses import dataclass

from prl.study.definitions import Experiment
from prl.report.records import Record
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number
from plots.verdicts.rules import BESIDE, Rules
from plots.verdicts import REPLICATES_AT_LEAST, Kind, Verdict, judge_within
from prl.statistics import Estimate, bootstrap, mean, ratio_of_means

LABELS = {
    "ring": "ring",
    "hypercube": "hypercube",
    "exponential": "static exponential",
    "one-peer": "one-peer exponential",
    "random-pairs": "random pairs",
    "random-peer": "random peer, push-sum",
}


def second_eigenvalue(graph: str, members: int) -> float | None:
    """Second largest modulus of the mixing matrix of a graph that does not change; `members` is a power of two, 4 or more."""
    doublings = math.log2(members)
    if graph == "ring":
        return (1 + 2 * math.cos(2 * math.pi / members)) / 3
    if graph == "hypercube":
        return (doublings - 1) / (doublings + 1)
    return 1 - 2 / (1 + doublings) if graph == "exponential" else None


def expected_squared_factor(members: int) -> float:
    """Of pairs drawn among an even number: a meeting keeps half of what lies between two members that do not meet."""
    return (members - 2) / (2 * (members - 1))


def disagreements(record: Record, graph: str, members: int) -> list[float]:
    """At the start and after each meeting."""
    runs = (run for run in record["runs"] if run["graph"] == graph and run["members"] == members)
    return [float(value) for value in next(runs)["disagreement"]]


@dataclass(frozen=True)
class Factor:
    """What was measured of a graph, what theory says, and whether they agree."""

    estimate: Estimate
    expected: float | None
    verdict: Verdict


def _late_factor(values: list[float], experiment: Experiment) -> float:
    """Geometric mean, nan where no meeting is left."""
    parameters = experiment.parameters
    kept = [value for value in values if value > parameters["floor"] * values[0]]
    meetings = len(kept) - parameters["first_meeting"]
    return (kept[-1] / kept[parameters["first_meeting"] - 1]) ** (1 / meetings) if meetings > 0 else math.nan


def _squared_factors(values: list[float], experiment: Experiment) -> tuple[float, int]:
    """Their sum and number. Pairs that happen to agree end a run early, so only all runs' sum over all runs' number has the
    expectation of a meeting (Wald's identity), a mean over runs has not."""
    floor = experiment.parameters["floor"] * values[0]
    factors = [(after / before) ** 2 for before, after in zip(values, values[1:], strict=False) if before > floor]
    return sum(factors), len(factors)


def _is_exact(left: list[float], below: float) -> Verdict:
    if len(left) < REPLICATES_AT_LEAST:
        return Verdict(Kind.INCONCLUSIVE, f"n = {len(left)}")
    return Verdict(Kind.CONFIRMED if all(value < below for value in left) else Kind.REFUTED)


def factor(experiment: Experiment, records: list[Record], graph: str, members: int) -> Factor:
    parameters, seeds = experiment.parameters, [disagreements(record, graph, members) for record in records]
    if graph == "one-peer":
        left = [values[round(math.log2(members))] / values[0] for values in seeds]
        return Factor(bootstrap([left], mean), 0.0, _is_exact(left, parameters["exact"]))
    if graph == "random-pairs":
        squared = bootstrap([[_squared_factors(values, experiment) for values in seeds]], ratio_of_means)
        expected = expected_squared_factor(members)
        return Factor(squared, expected, judge_within(squared, expected, parameters["drawn_tolerance"]))
    estimate = bootstrap([[_late_factor(values, experiment) for values in seeds]], mean)
    modulus = second_eigenvalue(graph, members)
    if modulus is None:
        return Factor(estimate, None, BESIDE)
    return Factor(estimate, modulus, judge_within(estimate, modulus, parameters["tolerance"]))


_WHAT = {"one-peer": "left after log2(n) rounds", "random-pairs": "squared factor, mean"}


def mixing_table(experiment: Experiment, rules: Rules) -> Table:
    cell, rows = experiment.parameters["cell"], []
    why, records = rules.why_not([cell]), rules.seeds(cell)
    for graph, label in LABELS.items():
        for members in experiment.parameters["members"]:
            known = (label, str(members), _WHAT.get(graph, "factor per round"))
            if why:
                rows.append(Row((*known, *[NOTHING] * 4, why), measured=False))
                continue
            measured = factor(experiment, records, graph, members)
            theory = NOTHING if measured.expected is None else number(measured.expected)
            if graph == "one-peer":
                below = measured.estimate.value < experiment.parameters["exact"]
                figures = (f"{'below' if below else 'above'} {experiment.parameters['exact']:g}", NOTHING)
            else:
                estimate = rules.estimates.derived(f"gossip.mixing.{graph}-{members}", measured.estimate, [cell])
                figures = (number(estimate.value), interval(estimate))
            rows.append(Row((*known, *figures, theory, str(measured.estimate.n), measured.verdict)))
    return Table(
        experiment.id,
        "Gossip without learning: how fast members agree",
        ("graph", "n", "quantity", "measured", "95 % interval", "theory", "seeds", "verdict"),
        tuple(rows),
        frozenset({1, 3, 4, 5, 6}),
    )
