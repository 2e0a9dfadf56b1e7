"""Declared comparisons on records whose true ratios are known: pairing, checks, and the choice of the fastest."""

import json
import math
import random
from dataclasses import replace

import given_results
import pytest

from prl.report.estimates.estimates import Estimates
from prl.report.estimates.export import estimates_document
from prl.report.estimates.fastest import fastest
from prl.report.estimates.measured import FAILED_CHECK
from prl.report.estimates.pairing import ratio_in_pairs
from prl.report.numbers import number
from prl.report.results import Results
from prl.study.planning.study import stored_study

SPEEDUP = {"id": "speedup", "quantity": "steps_per_second", "subjects": "*", "baseline": "serial", "differs": "mode"}


def run(speed, workers):
    return {
        "steps_per_second": speed,
        "configuration": {
            "algorithm": "ppo",
            "workers": workers,
            "step_cost": "none",
            "hyperparameters": {"minibatch": 64},
        },
        "machine": {"usable_cores": 2},
        "provenance": {"flags": "-O3"},
        "counts": {"environment_steps": 1000},
        "seconds": {"workers": [{"collect": 900 / speed}]},
    }


def study_of(names, comparisons):
    cells = {name: {"workers": 1 if name == "serial" else 4} for name in names}
    group = {"prefix": "mine.", "options": {"algorithm": "ppo", "env": "CartPole-v1"}, "cells": cells}
    return stored_study("mine", {"standard": False, "groups": {"all": group}, "comparison": comparisons})


def records_of(speeds, **declared):
    """The machine's speed drifts tenfold, alike for the runs of a pass."""
    speeds = {"serial": [1.0] * max(map(len, speeds.values())), **speeds}
    runs = {}
    cells = {}
    for name, values in speeds.items():
        workers = 1 if name == "serial" else 4
        runs[name] = [run(value * (1 + at * 7 % 10), workers) for at, value in enumerate(values, 1)]
        cells[f"mine.{name}"] = {"study": "mine", "options": {"workers": str(workers)}}
    studies = {"mine": study_of(speeds, [SPEEDUP | declared])}
    return given_results.records_of(runs, studies=studies, cells=cells, machine={}, build={})


def speedup(records, name="a"):
    return Estimates(records, "mine.").of("mine.speedup", name)


def noisy(centre, seed, count=30):
    generator = random.Random(seed)
    return [centre * generator.lognormvariate(0, 0.1) for _ in range(count)]


def test_runs_are_paired_by_their_number_and_not_by_their_position():
    records = records_of({"a": [1.5] * 9})
    del records.runs["mine.a"][1], records.runs["mine.serial"][5]
    found = speedup(records)
    assert (found.low, found.high, found.n, found.faults) == (1.5, 1.5, 7, ())


def test_seeds_that_miss_the_target_are_counted():
    above = dict(enumerate([2.0, math.inf, math.inf, 2.0, 2.0]))
    below = dict(enumerate([1.0, math.inf, math.inf, math.inf, 1.0]))
    found = ratio_in_pairs(above, below, float)
    assert (found.value, found.n) == (1.0, 5)
    assert math.isnan(ratio_in_pairs(below, below, float).value)


def test_a_stale_side_is_not_compared_with_a_current_one():
    records = records_of({"a": [1.5] * 6, "b": [1.5] * 6})
    records.plan["stale"] = [{"cells": ["mine.serial", "mine.b"]}]
    assert speedup(records).faults and not speedup(records, "b").faults


@pytest.mark.parametrize(
    ("change", "named"),
    [
        (lambda record, _: record["configuration"].update(algorithm="trpo"), "algorithm"),
        (lambda record, _: record["configuration"]["hyperparameters"].update(minibatch=256), "minibatch"),
        (lambda record, _: record["provenance"].update(flags="-O0"), "build"),
        (lambda record, _: record["seconds"]["workers"][0].update(collect=1e4), "window"),
        (lambda _, cell: cell["options"].update(codec="fp16"), "codec"),
    ],
)
def test_a_row_that_fails_a_check_is_marked_and_not_ranked(change, named):
    records = records_of({"a": [1.9] * 9, "b": [1.2] * 9}, fastest=True)
    assert not speedup(replace(records)).faults
    change(records.runs["mine.a"][2], records.plan["cells"]["mine.a"])
    found = speedup(records)
    assert named in found.faults[0] and FAILED_CHECK in str(number(found))
    assert fastest(Estimates(records), "mine.speedup").speedup.subject == "mine.b"


def test_four_workers_on_two_cores_gain_more_than_two_only_if_their_steps_block():
    records = records_of({"a": [2.15] * 9, "b": [1.9, 2.1, 2.2] * 3}, bound="workers")
    assert speedup(records).faults and not speedup(records, "b").faults
    for record in records.runs["mine.a"].values():
        record["configuration"]["step_cost"] = "wait:1ms"
    assert not speedup(replace(records)).faults


@pytest.mark.parametrize("pairs", [1, 2])
@pytest.mark.parametrize(("speed", "fails"), [(1.9, False), (2.8, True)])
def test_a_speedup_from_few_pairs_is_checked_against_its_bound(pairs, speed, fails):
    assert bool(speedup(records_of({"a": [speed] * pairs}, bound=2)).faults) == fails


def test_the_best_mode_is_reported_from_all_its_pairs_like_every_other():
    records = records_of({"a": [1.9] * 6 + [1.5] * 6, "even": [1.5] * 12, "slow": [1.1] * 12}, fastest=True)
    choice = fastest(Estimates(records), "mine.speedup")
    assert (choice.speedup.value, choice.speedup.n) == (speedup(records).value, 12)
    assert choice.named == ("mine.a", "mine.even") and not choice.winner


@pytest.mark.parametrize(
    ("speeds", "winner", "named"),
    [
        # One slow pair in the later half does not outweigh fifteen victories over each rival.
        ({"a": [1.6] * 12 + [0.97] + [1.6] * 3, "b": [1.4] * 12 + [0.9] + [1.4] * 3}, "a", ["a"]),
        ({"a": [1.4, 1.7] * 8, "b": [1.6, 1.4] * 8}, "", ["a", "b"]),
        ({"a": [0.8] * 16, "b": [0.7] * 16}, "serial", []),
        ({"a": [0.8, 1.3] * 8, "b": [0.7] * 16}, "", []),
    ],
)
def test_the_fastest_beats_each_rival_and_otherwise_the_unbeaten_are_named_together(speeds, winner, named):
    choice = fastest(Estimates(records_of(speeds, fastest=True)), "mine.speedup")
    assert choice.winner.removeprefix("mine.") == winner
    assert [name.removeprefix("mine.") for name in choice.named] == named


def test_modes_are_told_apart_by_their_own_pairs_although_their_intervals_overlap():
    records = records_of({"serial": [0.7, 1.3] * 6, "a": [1.5] * 12, "b": [1.65] * 12}, fastest=True)
    assert speedup(records).high > speedup(records, "b").low
    choice = fastest(Estimates(records), "mine.speedup")
    assert (choice.speedup.subject, choice.tied) == ("mine.b", ())


def test_a_mode_as_fast_as_any_is_named_in_nineteen_of_twenty_runs():
    named = 0
    for trial in range(100):
        records = records_of({name: noisy(1.5, f"{name}{trial}", 14) for name in "abcd"}, fastest=True)
        choice = fastest(Estimates(records), "mine.speedup")
        named += "mine.a" in (choice.speedup.subject, *choice.tied)
    assert named >= 95


def test_the_mode_that_needs_less_time_wins_a_race_of_times():
    records = records_of({"a": [1.9] * 9, "b": [1.2] * 9}, fastest=True, quantity="wall_seconds", inverse=True)
    for runs in records.runs.values():
        for record in runs.values():
            record["wall_seconds"] = 1000 / record["steps_per_second"]
    assert fastest(Estimates(records), "mine.speedup").winner == "mine.a"


def test_a_lead_that_beats_one_rival_may_be_chance_among_several():
    """An equal mode wins six pairs of six once in 64 trials, which is below 2.5 % but above a third of that."""
    lead = [1.01, 1.3, 1.02, 1.01, 1.2, 1.03]
    alone = records_of({"a": lead}, fastest=True)
    among_others = records_of({"a": lead, "b": [0.5] * 6, "c": [0.5] * 6}, fastest=True)
    assert fastest(Estimates(alone), "mine.speedup").winner == "mine.a"
    assert not fastest(Estimates(among_others), "mine.speedup").winner


def test_the_export_is_unrounded_strict_json_with_the_true_confidence():
    records = records_of({"five": [1.1, 1.2, 4 / 3, 1.4, 1.5], "three": [1.1, 1.2, 1.3], "once": [1.0]})
    text = json.dumps(estimates_document(records, Results(records).estimates), allow_nan=False)
    rows = {row["id"]: row for row in json.loads(text)["estimates"]}
    assert rows["mine.speedup:five/serial"]["value"] == pytest.approx(4 / 3, rel=1e-12)
    assert rows["mine.speedup:five/serial"]["confidence"] == 1 - 2 / 2**5
    assert rows["mine.speedup:three/serial"]["confidence"] is None
    assert rows["mine.speedup:once/serial"]["low"] is None


def test_a_function_that_a_stored_plan_names_is_never_called():
    assert Results(records_of({"a": [1.5] * 3}, quantity="sys:exit")).estimates == []


@pytest.mark.parametrize(
    ("change", "named"),
    [
        ({"basline": "serial"}, "'baseline'"),
        ({"baseline": "seriell"}, "'mine.serial'"),
        ({"subjects": ["thread-*"]}, "thread-"),
        ({"quantity": "step_per_second"}, "'steps_per_second'"),
        ({"quantity": "steps_to_target"}, "target'"),
        ({"bound": "worker"}, "'workers'"),
        ({"estimator": "mean"}, "paired_ratio"),
        ({"quantity": "wall_seconds", "fastest": True}, "inverse"),
        ({"baseline": [], "estimator": "share"}, "holds_target"),
        ({"baseline": [], "among": 5}, "among"),
        ({"among": "3"}, "among"),
        ({"id": "speedup"}, "twice"),
    ],
)
def test_a_mistake_in_a_declaration_is_named(change, named):
    with pytest.raises(ValueError, match=named):
        study_of(["serial", "threads-2"], [SPEEDUP, SPEEDUP | {"id": "other"} | change])
