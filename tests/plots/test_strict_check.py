"""What `make difference STRICT=1` needs to repeat, on one machine and between machines."""

from contextlib import nullcontext
from dataclasses import replace

import pytest
from given_results import records_of

from prl.report import difference
from prl.report.results import Results
from prl.study.planning.study import stored_study

STUDY = """
standard = false

[groups.all]
prefix = "mine."
options = { algorithm = "ppo", env = "CartPole-v1" }
cells = { serial = {}, a = { workers = 2 } }

[[comparison]]
id = "return"
quantity = "final_return"
subjects = "a"
estimator = "mean"

[[comparison]]
id = "speed"
quantity = "steps_per_second"
subjects = "a"
estimator = "typical"
"""
PASSED, FAILED, UNCHECKED = 0, 1, 2


def folder_of(returns, cpu="one", configuration=(), speed=1.0, **fields):
    """The records of one configuration, with a seed for each return."""
    runs = []
    for seed, final in enumerate(returns, 1):
        settings = {"seed": seed, **dict(configuration)}
        runs.append(
            {"configuration": settings, "final_evaluation": {"mean": final}, "steps_per_second": speed, **fields}
        )
    plan = {"machine": {"cpu": cpu, "usable_cores": 2}, "build": {"instruction_set": "AVX2"}, "failures": {}}
    records = records_of({"a": runs}, studies={"mine": stored_study("mine", STUDY)}, only_studies=["mine"], **plan)
    records.plan["runs"] = [{"cell": "mine.a", "record": "a.json", "replicate": 1}]
    return records


def with_claim(records, **part):
    study = replace(records.studies["mine"], claims={"own": {"summary": "It holds.", "parts": [part]}})
    return replace(records, studies={"mine": study})


@pytest.fixture
def strict(monkeypatch):
    """A function that gives the exit status of the strict check for two sets of records."""

    def status(a, b):
        monkeypatch.setattr(difference, "opened", lambda folder: nullcontext(Results(a if folder.name == "a" else b)))
        return difference.main(["a", "b", "--strict"])

    return status


@pytest.mark.parametrize(
    ("fields", "on_one_machine", "between_machines"),
    [
        ({}, FAILED, FAILED),
        ({"configuration": {"schedule": "pipelined"}}, FAILED, FAILED),
        ({"configuration": {"schedule": "free-running"}}, UNCHECKED, UNCHECKED),
        ({"configuration": {"cut_stragglers": 0.5}}, UNCHECKED, UNCHECKED),
        ({"kind": "tune", "configuration": {"workers": 2}}, UNCHECKED, UNCHECKED),
        ({"configuration": {"network": "py:net.py:make"}}, FAILED, UNCHECKED),
        ({"configuration": {"hyperparameters": {"backpropagation": "autograd"}}}, FAILED, UNCHECKED),
        ({"configuration": {"device": "cuda"}}, FAILED, UNCHECKED),
        ({"simulator": "MuJoCo 4.2.0"}, FAILED, UNCHECKED),
        ({"kind": "subject"}, FAILED, UNCHECKED),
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
def test_another_machine_with_other_seeds_workers_or_rounding_is_not_checked(strict, fields):
    assert strict(folder_of([10] * 5), folder_of([5] * 5, cpu="other", **fields)) == UNCHECKED


def test_seeds_that_a_budget_left_out_neither_fail_nor_hide_a_change(strict):
    whole = folder_of([10, 50, 60, 40])
    assert strict(whole, folder_of([10], cpu="other")) == PASSED
    assert strict(whole, folder_of([40], cpu="other")) == FAILED


def trainings(returns=(10, 50, 60, 40), **fields):
    usual = {"kind": "train", "command": "prl train --preset tuned --record a/1.json", "parameters_digest": "01"}
    return folder_of(returns, **usual | fields)


@pytest.mark.parametrize("cpu", ["one", "other"])
@pytest.mark.parametrize(
    ("change", "status"),
    [
        ({}, PASSED),
        ({"parameters_digest": "02"}, FAILED),
        ({"returns": (10, 50, -500, 40)}, FAILED),
        ({"parameters_digest": "02", "command": "prl train --preset tuned --record 'my b/1.json'"}, FAILED),
        ({"parameters_digest": "02", "configuration": {"steps_per_round": 64}}, FAILED),
        ({"parameters_digest": "02", "command": "prl train --preset d4"}, PASSED),
    ],
)
def test_the_same_command_must_give_the_same_result_though_intervals_overlap(strict, cpu, change, status):
    assert strict(trainings(), trainings(cpu=cpu, **change)) == status


@pytest.mark.parametrize("change", [{"configuration": {"workers": 8}}, {"provenance": {"instruction_set": "SSE2"}}])
def test_the_same_command_may_give_other_parameters_with_other_workers_or_rounding(strict, change):
    assert strict(trainings(), trainings(parameters_digest="02", **change)) == PASSED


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
    assert strict(trainings(**fields), trainings(parameters_digest="02", **fields)) != FAILED


def test_a_training_that_ended_with_an_error_fails(strict):
    failed = folder_of([10] * 5, cpu="other")
    failed.plan["failures"]["a.json"] = "status 1"
    del failed.runs["mine.a"]
    assert strict(folder_of([10] * 5), failed) == FAILED


@pytest.mark.parametrize(("cpu", "status"), [("one", FAILED), ("other", PASSED)])
def test_a_verdict_on_timings_must_repeat_only_on_the_same_machine(strict, cpu, status):
    folders = [folder_of([10] * 5, speed=3.0), folder_of([10] * 5, cpu=cpu, speed=1.0)]
    assert strict(*(with_claim(records, of="speed:a", above=2) for records in folders)) == status


def test_a_verdict_on_learning_must_repeat_on_another_machine_though_intervals_overlap(strict):
    folders = [folder_of([10, 11, 12, 13, 14]), folder_of([2, 6, 10, 14, 18], cpu="other")]
    assert strict(*folders) == PASSED
    assert strict(*(with_claim(records, of="return:a", above=9) for records in folders)) == FAILED
