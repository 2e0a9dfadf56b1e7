"""Runs that share one process, and replicates that follow the three tables."""

import os
from dataclasses import replace
from unittest import mock

from program import ROOT
from small_task import FinishedChild, small_task

from prl.report.records import load_records
from prl.study.planning.study import load_study, study_named
from prl.study.reproduce import execute

STUDY = """
title = "shared"
order = 1
[profiles.smoke]
[groups.all]
title = "shared"
replicates = 2
timed = true
shared_launch = true
seconds = 1.0
program = ["python", "-m", "sharing"]
record_kind = "subject"
cells = { a = { name = "a" }, b = { name = "b" } }
"""
PROGRAM = """
import json, os, sys, synthetic
for words in " ".join(sys.argv[1:]).split("--then"):
    options = synthetic.parse_options(["", *words.split()])
    if options["name"] == os.environ.get("FAILING"):
        sys.exit("it broke")
    record = {"kind": "subject", "schema_version": 1, "provenance": synthetic.BUILD, "machine": synthetic.MACHINE}
    with open(options["record"], "w") as file:
        json.dump(record | options | {"process": os.getpid()}, file)
"""


def test_a_replicate_is_one_process_and_only_what_failed_is_run_again(tmp_path, monkeypatch):
    (tmp_path / "shared.toml").write_text(STUDY)
    (tmp_path / "sharing.py").write_text(PROGRAM)
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join(map(str, (tmp_path, ROOT / "tests/support"))))
    task = replace(small_task(tmp_path, [], [load_study(tmp_path / "shared.toml")]), only=("shared",))
    with mock.patch.dict(os.environ, FAILING="b"):
        execute(task)
    first = load_records(task.records)
    assert "it broke" in first.missing["shared.all-b"] and len(first.runs["shared.all-a"]) == 2

    next(task.records.glob("shared.all-a.2-*")).unlink()
    assert execute(task) == {}
    a, b = (load_records(task.records).runs[f"shared.all-{name}"] for name in "ab")
    assert a[1] == first.runs["shared.all-a"][1]
    assert a[2]["process"] == b[2]["process"] != b[1]["process"]
    assert [(run["name"], run["seed"]) for run in b.values()] == [("b", "1"), ("b", "2")]


def test_later_replicates_follow_the_three_tables(tmp_path):
    study, seen = study_named("ppo"), []
    cell = next(replace(cell, headline_replicates=1) for cell in study.cells if cell.name == "as_is.serial")
    task = small_task(tmp_path, [], [replace(study, cells=(cell,))], launches=3)
    with mock.patch("prl.study.running.execution.Child", FinishedChild):
        execute(task, lambda task: seen.extend(load_records(task.records).runs[cell.name]))
    assert (seen, list(load_records(task.records).runs[cell.name])) == ([1], [1, 2, 3])


def test_the_verdicts_are_settled_and_shown_before_the_rows_that_serve_no_claim(tmp_path):
    ppo = study_named("ppo")
    serial = next(cell for cell in ppo.cells if cell.name == "as_is.serial")
    cells = [replace(serial, name=name, group=name, headline_replicates=0) for name in ("context", "claim")]
    study = replace(ppo, cells=(*cells, serial), serves_claims={"context": False})
    task = small_task(tmp_path, [], [study], launches=1, budget_factor=1)
    seen = []

    def look(task):
        seen.append(set(load_records(task.records).runs))
        return {}

    with mock.patch("prl.study.running.execution.Child", FinishedChild):
        execute(task, show_headline=look, open_claims=look, show_verdicts=look)
        assert seen == [{serial.name}, {serial.name, "claim"}, {serial.name, "claim"}]
        assert "context" in load_records(task.records).runs
        seen.clear()
        execute(task, show_headline=look, show_verdicts=look)
        assert seen == []
