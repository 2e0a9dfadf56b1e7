"""No page shows a number with an interval for a target that at least half of the seeds missed."""

import math

import pytest
from given_results import records_of

from prl.report.claims import evidence_of
from prl.report.estimates.estimates import Estimates
from prl.report.numbers import number
from prl.report.render.csv_file import table_csv
from prl.report.sentences import filled
from prl.report.tables import Row, Table
from prl.study.claims import Claim, Part
from prl.study.planning.comparison import declarations_of

SEEDS = 14
COMPARISONS = [
    {"quantity": "restricted_steps_to_target", "estimator": "ratio_of_means"},
    {"quantity": "restricted_steps_to_target", "estimator": "difference_of_means"},
    {"quantity": "plots.common:restricted_seconds_to_target", "inverse": True},
    {"quantity": "steps_to_target", "estimator": "ratio_of_medians"},
    {"quantity": "seconds_to_target", "inverse": True},
]


def run(held_from):
    curve = [
        {"steps": steps, "seconds": steps / 100, "evaluation_return": float(steps >= held_from)}
        for steps in range(100, 3001, 100)
    ]
    return {"curve": curve, "counts": {"environment_steps": 3000}}


def records_with(**misses):
    runs = {}
    for cell, missed in misses.items():
        runs[cell] = [run(math.inf if seed <= missed else 100 * seed) for seed in range(1, SEEDS + 1)]
    return records_of(runs)


def compared(keys, subject_misses, baseline_misses):
    entry = {"id": "cost", "subjects": "a", "baseline": "b", "arguments": {"target": 1}}
    (declaration,) = declarations_of("mine", entry | keys)
    (estimate,) = Estimates(records_with(a=subject_misses, b=baseline_misses)).rows(declaration)
    return estimate


@pytest.mark.parametrize("keys", COMPARISONS)
@pytest.mark.parametrize("misses", [(7, 0), (0, 7), (14, 14)])
def test_half_of_the_seeds_missing_leaves_no_figure(keys, misses):
    estimate = compared(keys, *misses)
    assert not any(letter.isdigit() for letter in str(number(estimate)))
    assert ("subject" in estimate.unreached) == (misses[0] > 0)
    assert table_csv(Table("t", ["cost", "row"], [Row([estimate, "a"])])).splitlines()[1].startswith(",")
    assert filled("It took {cost}.", lambda _: estimate) == ""


@pytest.mark.parametrize("keys", COMPARISONS)
def test_fewer_misses_leave_the_figure_and_its_interval(keys):
    estimate = compared(keys, 5, 5)
    assert math.isfinite(estimate.value)
    assert estimate.low <= estimate.value <= estimate.high
    assert ("[" in str(number(estimate))) == ((estimate.low, estimate.high) != (0, math.inf))


def test_the_length_of_the_runs_refutes_no_large_cost():
    estimate = compared(COMPARISONS[0], SEEDS, 0)
    parts = [Part(of=["cost"], above=limit) for limit in (2.0, 100.0)]
    claim = Claim(summary="", parts=parts)
    assert [evidence_of(claim, part, estimate).verdict for part in parts] == ["confirmed", "inconclusive"]


def test_one_entry_declares_a_comparison_at_several_targets():
    goals = [{"task": "a", "target": -300}, {"task": "b", "target": 475}]
    entry = {"id": "to_{goal_target}", "quantity": "steps_to_target", "subjects": "{goal_task}"}
    entry |= {"arguments": {"target": "{goal_target}"}, "for_each": {"goal": goals}}
    declared = [(found.id, found.subjects, found.arguments) for found in declarations_of("mine", entry)]
    assert declared == [("mine.to_-300", ("mine.a",), {"target": -300}), ("mine.to_475", ("mine.b",), {"target": 475})]
