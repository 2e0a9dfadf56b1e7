"""The answer for an environment whose own steps wait, from modelled records of a machine with two cores."""

import json
from dataclasses import replace

import pytest
from model_study import study_and_records
from plots.pages import recommendation
from plots.pages.problem_answer import problem_answer
from plots.pages.standard.groups import groups_of

from prl.report.records import load_records

STUDY = """
[groups.g]
blocking_share = %s
options = { env = "gym:Remote-v0" }
cells.serial = {}
cells.few = { collect = "threads", workers = 2 }
cells.many = { collect = "threads", workers = 16 }
"""


def group_of(folder, share, digest="serial", **configuration):
    """`digest` and `configuration` are those of the 16 workers."""
    _, records = study_and_records(STUDY % share)
    machine = records.plan["machine"] | {"usable_cores": 2, "physical_cores": 2}
    plan = records.plan | {"kind": "plan", "schema_version": 1, "machine": machine, "only_studies": ["mine"]}
    plan |= {"runs": [], "failures": {}, "unavailable": {}}
    for cell, runs in records.runs.items():
        for seed, run in runs.items():
            run.update(machine=machine, turns={}, parameters_digest="serial")
            run["configuration"]["schedule"] = "lock-step"
            if cell.endswith("many"):
                run.update(oversubscribed=True, parameters_digest=digest)
                run["configuration"] |= configuration
            plan["runs"].append({"cell": cell, "replicate": seed, "record": f"{cell}{seed}", "command": "prl train"})
            (folder / f"{cell}{seed}").write_text(json.dumps(run))
    (folder / "plan.json").write_text(json.dumps(plan))
    return groups_of(load_records(folder, lambda path, _: json.loads(path.read_text())), "mine")[0]


@pytest.mark.parametrize(("share", "mostly_waits"), [(0.95, True), (0.4, False)])
def test_the_answer_has_the_cause_the_workers_and_their_speedup(tmp_path, share, mostly_waits):
    group = group_of(tmp_path, share)
    text = problem_answer([group], {})[0].text
    assert "wait" in text and "16 workers" in text and ("mostly" in text) == mostly_waits
    assert f"{1 / (0.1 + 0.9 / 16):.1f}" in text and "same weights" in text
    assert group.known["mine.g-many"].oversubscribed != mostly_waits


def test_steps_that_compute_stay_bounded_by_the_cores(tmp_path):
    many = group_of(tmp_path, 0).known["mine.g-many"]
    assert many.oversubscribed and many.estimates["speedup"].faults


def test_workers_that_also_learn_need_cores_and_other_weights_are_not_called_the_same(tmp_path):
    group = group_of(tmp_path, 0.95, digest="other", agreement="all-reduce")
    assert group.known["mine.g-many"].oversubscribed
    assert "same weights" not in problem_answer([group], {})[0].text


@pytest.mark.parametrize("share", [0.95, 0])
def test_a_winner_is_compared_with_other_modes_only_if_some_were_ranked(tmp_path, share):
    group = group_of(tmp_path, share)
    loser = "mine.g-few" if share else "mine.g-many"
    alone = replace(group, cells=[cell for cell in group.cells if cell.name != loser])
    assert recommendation.NO_RIVAL in problem_answer([alone], {})[0].text
    # With steps that compute, the 16 workers are timed but fail a check.
    assert (recommendation.NO_RIVAL in problem_answer([group], {})[0].text) == (share == 0)
