"""A quantity's declared kind decides its statistics, and whether `make difference STRICT=1` needs it to repeat."""

import math
import random
from dataclasses import asdict, replace

import pytest
from plots.render.formats import with_interval
from plots.verdicts import not_run
from plots.verdicts.material import Material, gather
from prl.report.estimates.declared import declarations, declared_tables

from prl.report import difference
from prl.report.estimates.checks import OUT_OF_TURN
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import FAILED_CHECK
from prl.report.records import RecordSet
from prl.study import kinds
from prl.study.planning.comparison import Declaration
from prl.study.quantities import QUANTITY_KINDS

SPEEDUP = Declaration("mine.speedup", "mine", "steps_per_second", ("mine.a",), ("mine.serial",), bound=2)
RETURN = Declaration("mine.return", "mine", "final_return", ("mine.a",), estimator="mean")


def folder_of(returns, cpu="one", speedup=1.5, configuration=(), **fields):
    """The material of a study with one parallel configuration, and a seed for each return."""
    runs = {"mine.serial": {}, "mine.a": {}}
    for seed, final in enumerate(returns, 1):
        run = {"configuration": {"seed": seed, **dict(configuration)}, "final_evaluation": {"mean": final}, **fields}
        runs["mine.serial"][seed] = run | {"steps_per_second": 1.0}
        runs["mine.a"][seed] = run | {"steps_per_second": speedup}
    plan = {
        "machine": {"cpu": cpu, "usable_cores": 2},
        "build": {"instruction_set": "AVX2"},
        "profile": {"name": "default"},
        "comparisons": [asdict(SPEEDUP), asdict(RETURN)],
        "cells": {},
        "runs": [{"cell": "mine.a", "record": "a.json"}],
        "failures": {},
    }
    return Material(RecordSet(plan, {}, runs, {}, None), None, {}, [], (), only=("mine",))


@pytest.fixture
def strict(monkeypatch):
    """A function that gives the exit status of the strict check for two materials."""

    def status(a, b):
        monkeypatch.setattr(difference, "_digest_check", lambda _: None)
        monkeypatch.setattr(difference, "_material", lambda folder: a if folder.name == "a" else b)
        return difference.main(["a", "b", "--strict"])

    return status


def test_every_quantity_of_the_built_in_studies_declares_its_kind():
    of_columns = [column.declaration for table in declared_tables({}) for column in table.columns]
    own = {entry.quantity for entry in (*declarations({}), *of_columns) if entry} - QUANTITY_KINDS.keys()
    assert own and [name for name in own if not hasattr(named_function(name), "kind")] == []


def own_quantity(monkeypatch, name, kind):
    def function(run):
        return run["final_evaluation"]["mean"]

    monkeypatch.setattr(kinds, name, kinds.measures(kind)(function) if kind else function, raising=False)
    return f"{kinds.__name__}:{name}"


@pytest.mark.parametrize(("name", "kind"), [("effort", kinds.STEPS), ("steps_to_goal", None)])
def test_steps_are_censored_at_the_runs_steps_and_not_at_its_seconds(monkeypatch, name, kind):
    folder = folder_of([2000, 3000, math.inf], counts={"environment_steps": 5000}, curve=[{"seconds": 9}])
    declaration = replace(RETURN, quantity=own_quantity(monkeypatch, name, kind), estimator="censored_median")
    (median,) = Estimates(folder.records).rows(declaration)
    assert (median.value, median.limit) == (3000, 5000)


@pytest.mark.parametrize(
    ("name", "kind", "is_timing"),
    [("wait_for_target", kinds.SECONDS, True), ("time_to_target", None, True), ("second_best", kinds.RETURN, False)],
)
def test_only_timings_must_take_turns(monkeypatch, name, kind, is_timing):
    records = folder_of([1, 2, 3]).records
    for run in records.runs["mine.a"].values():
        run["sitting"] = "later"
    (ratio,) = Estimates(records).rows(replace(SPEEDUP, quantity=own_quantity(monkeypatch, name, kind)))
    assert (OUT_OF_TURN in ratio.faults) == is_timing


@pytest.mark.parametrize("pairs", [1, 2])
@pytest.mark.parametrize(("speedup", "fails"), [(1.9, False), (2.8, True)])
def test_a_speedup_from_few_pairs_is_checked_against_its_bound(pairs, speedup, fails):
    (measured,) = Estimates(folder_of([1] * pairs, speedup=speedup).records).rows(SPEEDUP)
    assert (FAILED_CHECK in with_interval(measured)) == fails


@pytest.mark.parametrize(("pairs", "is_listed"), [(1, False), (6, True)])
def test_a_speedup_from_a_single_pair_is_no_difference(pairs, is_listed):
    folders = (folder_of([1] * 6, speedup=0.8), folder_of([1] * pairs, speedup=1.9))
    _, figures = difference.differences(*map(difference.compared_data, folders))
    assert bool(figures.rows) == is_listed


@pytest.mark.parametrize(
    ("fields", "on_one_machine", "between_machines"),
    [
        ({}, 1, 1),
        ({"configuration": {"schedule": "pipelined"}}, 1, 1),
        ({"configuration": {"schedule": "free-running"}}, 0, 0),
        ({"configuration": {"cut_stragglers": 0.5}}, 0, 0),
        ({"kind": "tune", "configuration": {"workers": 2}}, 0, 0),
        ({"configuration": {"network": "py:net.py:make"}}, 1, 0),
        ({"configuration": {"hyperparameters": {"backpropagation": "autograd"}}}, 1, 0),
        ({"configuration": {"device": "cuda"}}, 1, 0),
        ({"simulator": "MuJoCo 4.2.0"}, 1, 0),
        ({"kind": "subject"}, 1, 0),
    ],
)
def test_other_returns_fail_only_where_the_runs_must_repeat(strict, fields, on_one_machine, between_machines):
    before = folder_of([10] * 5, **fields)
    assert strict(before, folder_of([5] * 5, **fields)) == on_one_machine
    assert strict(before, folder_of([5] * 5, cpu="other", **fields)) == between_machines


@pytest.mark.parametrize(
    "fields",
    [{"configuration": {"seed": 99}}, {"configuration": {"workers": 8}}, {"provenance": {"instruction_set": "SSE2"}}],
)
def test_another_machine_with_other_seeds_workers_or_rounding_neither_fails_nor_passes(strict, capsys, fields):
    assert strict(folder_of([10] * 5), folder_of([5] * 5, cpu="other", **fields)) == 0
    assert "Passed" not in capsys.readouterr().out


def test_seeds_that_a_budget_left_out_neither_fail_nor_hide_a_change(strict):
    whole = folder_of([10, 50, 60, 40])
    assert strict(whole, folder_of([10], cpu="other")) == 0
    assert strict(whole, folder_of([40], cpu="other")) == 1


def trainings(returns=(10, 50, 60, 40), **fields):
    usual = {"kind": "train", "command": "prl train --preset tuned --record a/1.json", "parameters_digest": "01"}
    return folder_of(returns, **usual | fields)


@pytest.mark.parametrize("cpu", ["one", "other"])
@pytest.mark.parametrize(
    ("change", "status"),
    [
        ({}, 0),
        ({"parameters_digest": "02"}, 1),
        ({"returns": (10, 50, -500, 40)}, 1),
        ({"parameters_digest": "02", "command": "prl train --preset tuned --record 'my b/1.json'"}, 1),
        ({"parameters_digest": "02", "configuration": {"steps_per_round": 64}}, 1),
        ({"parameters_digest": "02", "command": "prl train --preset d4"}, 0),
        ({"parameters_digest": "02", "configuration": {"workers": 8}}, 0),
        ({"parameters_digest": "02", "provenance": {"instruction_set": "SSE2"}}, 0),
    ],
)
def test_the_same_command_must_give_the_same_result_though_intervals_overlap(strict, cpu, change, status):
    assert strict(trainings(), trainings(cpu=cpu, **change)) == status


@pytest.mark.parametrize(
    "fields",
    [
        {"simulator": "MuJoCo 4.2.0"},
        {"interrupted": True},
        {"command": "prl train --config edited.toml"},
        {"configuration": {"all_reduce": "library"}},
        {"configuration": {"schedule": "free-running"}},
        {"configuration": {"initial_policy": "earlier.policy"}},
    ],
)
def test_a_training_without_a_fixed_result_may_end_with_other_parameters(strict, fields):
    assert strict(trainings(**fields), trainings(parameters_digest="02", **fields)) == 0


def test_a_training_that_ended_with_an_error_fails(strict):
    failed = folder_of([10] * 5, cpu="other")
    failed.records.plan["failures"]["a.json"] = "status 1"
    del failed.records.runs["mine.a"]
    assert strict(folder_of([10] * 5), failed) == 1


@pytest.mark.parametrize(("final", "word"), [(10, "Passed"), (5, "FAILED")])
def test_the_output_ends_with_the_result(strict, capsys, final, word):
    strict(folder_of([10] * 5), folder_of([final] * 5, cpu="other"))
    assert capsys.readouterr().out.splitlines()[-1].startswith(word)


def with_other_timings(value, generator, is_timing=False):
    """A copy of a part of a record, with each time, rate and lag multiplied by a random factor of its own."""
    if isinstance(value, list):
        return [with_other_timings(member, generator, is_timing) for member in value]
    if not isinstance(value, dict):
        return value * generator.uniform(1.5, 4) if is_timing and isinstance(value, float) else value
    copy = {}
    for key, member in value.items():
        holds_timings = is_timing or "second" in key or key in ("accounting", "lag", "models", "replay")
        copy[key] = with_other_timings(member, generator, holds_timings)
    if "spans" in copy:
        copy["spans"] = [[start, seconds * generator.uniform(1.5, 4)] for start, seconds in copy["spans"]]
    if "staleness" in copy:
        copy["staleness"] = [entry | {"lag": 3 * entry["lag"]} for entry in copy["staleness"]]
    return copy


@pytest.fixture(scope="module")
def two_machines(reference_records):
    """The reference run, and the same trainings as another machine would time them."""
    generator = random.Random(0)
    runs = {
        cell: {number: with_other_timings(run, generator) for number, run in replicates.items()}
        for cell, replicates in reference_records.runs.items()
    }
    plan = reference_records.plan | {"machine": reference_records.plan["machine"] | {"cpu": "another CPU"}}
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("plots.verdicts.material.load_records", lambda records: records)
        return gather(reference_records), gather(replace(reference_records, plan=plan, runs=runs))


def test_exactly_the_quantities_that_are_declared_as_timings_move_with_the_clock(two_machines):
    before, after = ({estimate.id: estimate for estimate in material.estimates} for material in two_machines)
    both = [before[name] for name in before.keys() & after.keys() if math.isfinite(before[name].value)]
    moved = [estimate for estimate in both if estimate.value != after[estimate.id].value]
    assert [estimate.id for estimate in moved if estimate.depends_on != "timing"] == []
    timings = {estimate.quantity for estimate in both if estimate.depends_on == "timing"}
    assert timings == {estimate.quantity for estimate in moved}


def test_on_another_machine_only_verdicts_on_learning_count(strict, two_machines):
    reference, other = two_machines
    assert [claim.verdict.kind for claim in reference.claims] != [claim.verdict.kind for claim in other.claims]
    assert strict(reference, other) == 0
    claims = [replace(claim, verdict=not_run("")) if claim.id == "D4.c3" else claim for claim in other.claims]
    assert strict(reference, replace(other, claims=claims)) == 1
