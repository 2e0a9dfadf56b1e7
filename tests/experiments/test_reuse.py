"""`prl reproduce --reuse`: which stored runs are taken over, and what the folder then says of them."""

import csv
import json
import re
import shutil
from pathlib import Path

import pytest
from program import PRL, read_json
from small_task import status_of

from prl.reproduce import command as reproduce
from prl.study.records import load_records
from prl.study.records.repeatable import bitwise_repeats
from prl.study.running import execution, packing
from tools import reference

STUDY = """
default_options = false
profiles = { default = { seeds = 2 }, full = { seeds = 3 } }

[groups.learn]
timed = false
replicates = "seeds"
options = { algorithm = "a2c", env = "CartPole-v1", steps = 800, evaluate-every = 4, final-episodes = 2 }
[groups.learn.cells]
serial = { gamma = 0.9, learning-rate = 0.002 }
rotation = { collect = "threads", workers = 2, schedule = "async", order = "round-robin", agreement = "hogwild" }
arrival = { collect = "threads", workers = 1, schedule = "async", agreement = "hogwild" }

[groups.speed]
replicates = 2
options = { algorithm = "a2c", env = "CartPole-v1", steps = 400 }
cells = { serial = {} }

[[comparison]]
id = "return"
quantity = "final_return"
estimator = "mean"
subjects = "learn-*"

[[comparison]]
id = "lead"
quantity = "final_return"
estimator = "difference_of_means"
subjects = "learn-*"
baseline = "learn-serial"
differs = ["mode", "schedule", "order", "gamma", "learning-rate"]

[[comparison]]
id = "rate"
quantity = "steps_per_second"
subjects = "learn-*"

[[comparison]]
id = "sooner"
quantity = "seconds_to_target"
arguments = { target = 1000, in_a_row = 1 }
estimator = "censored_median"
subjects = "learn-*"
"""
# The copy renames a cell, writes the options of another in another order, and adds one.
COPY = STUDY.replace("rotation =", "mine = { gamma = 0.8 }\nrenamed =").replace(
    "gamma = 0.9, learning-rate = 0.002", "learning-rate = 0.002, gamma = 0.9"
)
NEVER_STORED = {f"learn-{cell}.{seed}" for cell in ("mine", "arrival") for seed in (1, 2, 3)}
CHECKS = {"learn-serial.1", "learn-renamed.1"}


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    """Results that seem to be of another build and machine, and whose commands have an earlier release's words."""
    folder = tmp_path_factory.mktemp("original")
    (folder / "ours.toml").write_text(STUDY)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(reproduce, "write_report", lambda *_, **__: "")
        assert status_of("--prl", PRL, "--study", folder / "ours.toml", "--profile", "full", "--output", folder) == 0
    for path in folder.glob("records/ours.*.json"):
        record = read_json(path)
        record["provenance"]["source_digest"] = "earlier"
        record["machine"]["cpu"] = "another"
        path.write_text(json.dumps(record))
    plan = folder / "records/plan.json"
    plan.write_text(plan.read_text().replace("--schedule async", "--schedule free-running"))
    return folder


@pytest.fixture
def call(original, tmp_path, monkeypatch, no_drawing):
    """Runs the copy, and returns the runs that were trained."""
    monkeypatch.chdir(tmp_path)
    shutil.copytree(original, "stored")
    Path("copy.toml").write_text(COPY)
    trained = []
    accept = execution.Execution._accept

    def noting(self, run, seen):
        trained.append(f"{run.cell.name.removeprefix('copy.')}.{run.replicate}")
        return accept(self, run, seen)

    def run_copy(*words):
        trained.clear()
        assert status_of("--prl", PRL, "--study", "copy.toml", "--output", "out", *words) == 0
        return set(trained)

    monkeypatch.setattr(execution.Execution, "_accept", noting)
    return run_copy


def estimates():
    return {row["id"].removeprefix("copy."): row for row in read_json(Path("out/estimates.json"))["estimates"]}


def keys_in(value):
    if isinstance(value, dict):
        return {*value, *keys_in(list(value.values()))}
    return {key for member in value for key in keys_in(member)} if isinstance(value, list) else set()


def test_only_new_rows_and_one_seed_of_each_stored_row_are_trained(call):
    assert call("--reuse", "stored") == NEVER_STORED | CHECKS
    stored = load_records(Path("stored"))
    returns = [run["final_evaluation"]["mean"] for run in stored.runs["ours.learn-rotation"].values()]
    assert call("--reuse", "stored") == set()

    shutil.rmtree("stored")
    assert call("--profile", "full") == {"speed-serial.1", "speed-serial.2"}
    found = estimates()
    assert found["return:learn-renamed"]["value"] == pytest.approx(sum(returns) / 3)
    assert found["lead:learn-mine/learn-serial"]["faults"] == []
    names_source = re.compile(r"\bours\b.*\bstored\b").search
    assert names_source(Path("out/report.md").read_text())
    with open("out/tables/copy/commands.csv", encoding="utf-8-sig") as file:
        marked = [(row[0], row[1]) for row in csv.reader(file) if names_source(row[-1])]
    assert sorted(marked) == [(f"copy.learn-{cell}", seed) for cell in ("renamed", "serial") for seed in "23"]


def test_no_timing_is_taken_over_and_no_copy_counts_as_a_repeat(call):
    call("--reuse", "stored")
    records = load_records(Path("out"))
    copied = records.runs["copy.learn-serial"][2]
    assert copied["provenance"]["source_digest"] == "earlier" and copied["curve"]
    assert not [key for key in keys_in(copied) if "second" in key or key in ("accounting", "contention")]
    timings = {name for name in estimates() if name.startswith(("rate", "sooner"))}
    assert timings == {f"{name}:learn-{cell}" for name in ("rate", "sooner") for cell in ("mine", "arrival")}
    assert [cell for cell, _ in bitwise_repeats(records, records)].count("copy.learn-serial") == 1


@pytest.mark.parametrize(
    "change",
    [
        lambda record: record.update(parameters_digest="0" * 16),
        lambda record: record["final_evaluation"].update(mean=-1.0),
        lambda record: record["curve"][-1].update(evaluation_return=-1.0),
        lambda record: record["communication"]["weights"].update(bytes=1),
        lambda record: record["counts"].update(updates=1),
        lambda record: record["staleness"].append({"lag": 9, "segments": 1}),
    ],
    ids=["digest", "final return", "curve", "bytes", "updates", "lag"],
)
def test_a_row_whose_seed_ends_otherwise_is_trained(call, change, capsys, monkeypatch):
    monkeypatch.setattr(reproduce, "write_report", lambda *_, **__: "")
    (path,) = Path("stored/records").glob("ours.learn-rotation.1-*")
    record = read_json(path)
    change(record)
    path.write_text(json.dumps(record))
    assert call("--reuse", "stored") == NEVER_STORED | CHECKS | {"learn-renamed.2", "learn-renamed.3"}
    assert any("learn-renamed" in line and "not used" in line for line in capsys.readouterr().out.splitlines())


def test_runs_that_were_taken_over_can_be_packed_and_taken_over_again(call):
    call("--reuse", "stored")
    packing.pack(Path("out/records"), Path("packed.tar.xz"))
    shutil.rmtree("out")
    assert call("--reuse", "packed.tar.xz") == CHECKS | {"learn-mine.1"} | {f"learn-arrival.{seed}" for seed in "123"}


def test_a_timed_run_is_neither_taken_over_nor_replaced_by_a_stored_one(call):
    swapped = COPY.replace("timed = false\n", "").replace("replicates = 2\n", "replicates = 2\ntimed = false\n")
    Path("copy.toml").write_text(swapped.replace('"seeds"', "2"))
    trained = call("--reuse", "stored", "--only", "copy.learn,copy.speed")
    assert trained >= {"speed-serial.2", "learn-serial.2"}


def test_named_cells_are_run_alone_and_an_edit_replaces_their_results(call):
    words = ("--reuse", "stored", "--only", "copy.learn-serial,copy.*-mine")
    assert call(*words) == {"learn-serial.1", "learn-mine.1", "learn-mine.2", "learn-mine.3"}
    Path("copy.toml").write_text(COPY.replace("gamma = 0.8", "gamma = 0.7"))
    assert call(*words) == {"learn-mine.1", "learn-mine.2", "learn-mine.3"}
    records = load_records(Path("out"))
    assert set(records.runs) == {"copy.learn-serial", "copy.learn-mine"} and not records.stale
    assert records.runs["copy.learn-mine"][1]["configuration"]["hyperparameters"]["gamma"] == pytest.approx(0.7)


def test_a_named_timed_cell_is_paired_with_its_baseline_and_splits_no_earlier_pair(call):
    cells = "cells = { serial = {}, first = { gamma = 0.8 }, second = { gamma = 0.7 }, third = { gamma = 0.6 } }"
    Path("copy.toml").write_text(COPY.replace("cells = { serial = {} }", cells))
    first = {f"speed-{cell}.{seed}" for cell in ("serial", "first") for seed in "12"}
    assert call("--only", "copy.speed-first") == first
    assert call("--only", "copy.speed-second") == first | {"speed-second.1", "speed-second.2"}


@pytest.mark.parametrize("name", ["copy.learn-mien", "copy.learn-*-2"])
def test_an_unknown_cell_is_refused_with_the_cells_of_its_group(call, name, capsys):
    assert status_of("--prl", PRL, "--study", "copy.toml", "--output", "out", "--only", name) == 2
    assert "copy.learn-mine" in capsys.readouterr().err


def test_a_source_whose_path_is_private_is_named_by_its_study_and_commit(call, original):
    call("--reuse", original, "--only", "copy.learn-serial")
    commit = load_records(original).runs["ours.learn-serial"][2]["provenance"]["commit"]
    (line,) = (line for line in Path("out/report.md").read_text().splitlines() if commit in line and "ours" in line)
    assert "omitted" not in line and str(original) not in line


def test_a_dry_run_on_shortened_archives_lists_what_is_then_trained(call, capsys):
    reference.store(Path("stored"), Path("packed"), only="ours")
    words = ("--reuse", "packed", "--profile", "default")
    assert call(*words, "--dry-run") == set() and not Path("out").exists()
    lines = [line.split() for line in capsys.readouterr().out.splitlines() if " train " in line]
    listed = {f"{cell.removeprefix('copy.')}.{seed.rstrip(':')}" for cell, _, seed, *_ in lines}
    assert listed == call(*words) == {run for run in NEVER_STORED | CHECKS if not run.endswith(".3")}


@pytest.mark.parametrize("source", ["absent", "copy.toml", "empty"])
def test_what_holds_no_results_is_refused_by_name(call, source, capsys):
    Path("empty").mkdir()
    assert status_of("--prl", PRL, "--study", "copy.toml", "--output", "out", "--reuse", source) != 0
    assert source in capsys.readouterr().err and not Path("out").exists()
