"""No page shows a number with an interval for a target that at least half of the seeds missed."""

import math
import re

import pytest
from plots.pages.outline import findings
from plots.render.cells import NOT_REACHED, NOTHING
from plots.render.data import table_csv
from plots.render.formats import estimate_cells, with_interval
from plots.render.markdown import render_markdown
from plots.tables.declared import filled_table
from plots.verdicts import Kind, judge_above
from plots.verdicts.evidence import evidence_of

from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.records import RecordSet
from prl.study.planning.comparison import declarations_of
from prl.study.planning.page import Outline
from prl.study.planning.table import tables_of

SEEDS = 14
COMPARISONS = [
    {"quantity": "restricted_steps_to_target", "estimator": "ratio_of_means"},
    {"quantity": "restricted_steps_to_target", "estimator": "difference_of_means"},
    {"quantity": "plots.verdicts.rules:restricted_seconds_to_target", "inverse": True},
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
        runs[f"mine.{cell}"] = {seed: run(math.inf if seed <= missed else 100 * seed) for seed in range(1, SEEDS + 1)}
    return RecordSet({}, {}, runs, {}, None)


def compared(keys, subject_misses, baseline_misses):
    entry = {"id": "cost", "subjects": "a", "baseline": "b", "arguments": {"target": 1}}
    (declaration,) = declarations_of("mine", entry | keys)
    (estimate,) = Estimates(records_with(a=subject_misses, b=baseline_misses)).rows(declaration)
    return estimate


@pytest.mark.parametrize("keys", COMPARISONS)
@pytest.mark.parametrize("misses", [(7, 0), (0, 7), (14, 14)])
def test_half_of_the_seeds_missing_leaves_no_figure(keys, misses):
    estimate = compared(keys, *misses)
    shown = with_interval(estimate)
    assert shown.startswith(NOT_REACHED)
    assert (shown == NOT_REACHED) == (misses[0] > 0)
    assert estimate_cells(estimate)[:2] == (shown, NOTHING)
    assert evidence_of("", "", estimate, judge_above(estimate, 1)).figure == shown
    assert findings(Outline(findings=["It took {cost:a/b}."]), "mine", [estimate]) == []


@pytest.mark.parametrize("keys", COMPARISONS)
def test_fewer_misses_leave_the_figure_and_its_interval(keys):
    estimate = compared(keys, 5, 5)
    assert math.isfinite(estimate.value)
    assert estimate.low <= estimate.value <= estimate.high
    assert ("[" in with_interval(estimate)) == ((estimate.low, estimate.high) != (0, math.inf))


def test_the_length_of_the_runs_refutes_no_large_cost():
    estimate = compared(COMPARISONS[0], SEEDS, 0)
    assert judge_above(estimate, 2).kind is Kind.CONFIRMED
    assert judge_above(estimate, 100).kind is Kind.INCONCLUSIVE


def test_a_table_and_its_csv_file_have_words_or_a_bound():
    columns = [
        {"heading": "mean", "quantity": "restricted_steps_to_target", "estimator": "mean", "interval": "inline"},
        {"heading": "median", "quantity": "steps_to_target", "estimator": "censored_median", "interval": "column"},
    ]
    entry = {"id": "steps", "title": "Steps", "target": 1, "rows": [{"cell": "a"}], "columns": columns}
    (table,) = tables_of("mine", entry, {}, ["mine.a"])
    text = table_csv(filled_table(table, records_with(a=8)))
    assert text.splitlines()[1] == f"{NOT_REACHED},,,> 3000,,"


@pytest.mark.parametrize("interval", ["inline", "column"])
def test_an_estimate_whose_interval_says_nothing_is_only_in_the_csv_file(interval, monkeypatch):
    monkeypatch.setattr(Estimates, "measure", lambda *_: Measured(0.733, 0, math.inf, SEEDS))
    columns = [{"heading": "speed", "quantity": "steps_per_second", "interval": interval}]
    entry = {"id": "speed", "title": "Speed", "rows": [{"cell": "a"}], "columns": columns}
    (declared,) = tables_of("mine", entry, {}, ["mine.a"])
    table = filled_table(declared, records_with(a=0))
    assert table_csv(table).splitlines()[1] == "0.733,0.000,∞"
    assert not re.search("0.733|∞", render_markdown([table]))


def test_one_entry_declares_a_comparison_at_several_targets():
    goals = [{"task": "a", "target": -300}, {"task": "b", "target": 475}]
    entry = {"id": "to_{goal_target}", "quantity": "steps_to_target", "subjects": "{goal_task}"}
    entry |= {"arguments": {"target": "{goal_target}"}, "for_each": {"goal": goals}}
    declared = [(found.id, found.subjects, found.arguments) for found in declarations_of("mine", entry)]
    assert declared == [("mine.to_-300", ("mine.a",), {"target": -300}), ("mine.to_475", ("mine.b",), {"target": 475})]
