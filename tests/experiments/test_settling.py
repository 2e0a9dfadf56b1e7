"""Claims with close verdicts get further runs, with a stand-in for the runner and a scripted judge."""

import re
from dataclasses import replace
from unittest import mock

import pytest
from small_task import FinishedChild, small_task

from prl.report.records import load_records
from prl.study.planning.study import load_study
from prl.study.reproduce import execute
from prl.study.running.settling import BUDGET_SECONDS

STUDY = """
title = "close"
order = 1
[profiles.smoke]
[groups.all]
title = "close"
prefix = ""
replicates = 3
timed = true
seconds = 1.0
cells = { serial = { replicates = 5 }, two = { workers = "2" }, four = { workers = "4" } }
[groups.all.options]
algorithm = "ppo"
env = "Pendulum-v1"
preset = "d4"
steps = "2048"
steps-per-round = "2048"
envs = "16"
step-cost = "wait:4ms"
collect = "threads"
workers = "1"
"""


def settle(folder, firm_from, budget_factor=1.0, only="close", launch=FinishedChild):
    """The replicates by cell, and how many launches this call made."""

    def open_claims(task):
        return {"claim": ["serial", "two"]} if len(load_records(task.records).runs["two"]) < firm_from else {}

    (folder / "close.toml").write_text(STUDY)
    task = small_task(folder, [], [load_study(folder / "close.toml")], budget_factor=budget_factor)
    with mock.patch("prl.study.running.execution.Child", side_effect=launch) as child:
        execute(replace(task, only=(only,)), open_claims=open_claims)
    return {cell: list(runs) for cell, runs in load_records(task.records).runs.items()}, child.call_count


def test_only_the_deciding_rows_go_on_and_their_new_runs_pair_only_with_each_other(tmp_path):
    runs, _ = settle(tmp_path, firm_from=6)
    assert runs == {"serial": [1, 2, 3, 4, 5, 6, 7, 8], "two": [1, 2, 3, 6, 7, 8], "four": [1, 2, 3]}
    assert settle(tmp_path, firm_from=99, only="other") == (runs, 0)


def test_a_claim_that_stays_open_ends_at_its_budget_and_a_second_call_adds_nothing(tmp_path):
    runs, _ = settle(tmp_path, firm_from=99, budget_factor=0.5)
    further_seconds = 2 * (len(runs["two"]) - 3)
    assert 0.35 * BUDGET_SECONDS < further_seconds <= 0.5 * BUDGET_SECONDS
    assert settle(tmp_path, firm_from=99, budget_factor=0.5) == (runs, 0)


def test_an_interrupted_batch_is_finished_before_the_claim_is_judged_again(tmp_path):
    def interrupted(command, seconds):
        if "two.8-" in command[-1]:
            raise KeyboardInterrupt
        return FinishedChild(command, seconds)

    with pytest.raises(KeyboardInterrupt):
        settle(tmp_path, firm_from=4, launch=interrupted)
    assert settle(tmp_path, firm_from=4)[0]["two"] == [1, 2, 3, 6, 7, 8]


def test_the_estimate_and_the_countdown_include_the_further_runs(tmp_path, capsys, monkeypatch):
    # The log reports the progress once a minute. The stand-in's runs take no time, so that interval is shortened too.
    monkeypatch.setattr("prl.study.running.progress._LOG_SECONDS", 0.0)
    runs, _ = settle(tmp_path, firm_from=6)
    minutes, seconds, countdown = re.search(r"(\d+):(\d+) to go(.*)", capsys.readouterr().out, re.DOTALL).groups()
    assert 60 * int(minutes) + int(seconds) > BUDGET_SECONDS
    counted = [int(done) for done in re.findall(r"\[ *(\d+)/", countdown)]
    assert counted == list(range(1, sum(map(len, runs.values())) + 1))
