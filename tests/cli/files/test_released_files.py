"""What users stored with a released version opens whole (tests/released/)."""

import json
import shutil
import tomllib

import pytest
from program import ROOT, read_json, run

from benchmarks.limits.document import read_limits
from benchmarks.regress.history import append_line, read_history
from benchmarks.regress.record import read_base
from experiments import freshness

RELEASED = ROOT / "tests/released/f21396c9"
RUNS = tomllib.loads((RELEASED / "runs.toml").read_text())
OPTIONS = {name: f"{RUNS['common']} {options}" for name, options in RUNS["runs"].items()} | RUNS["tabular"]


def record_of(folder, *words):
    outcome = run([*map(str, words), "--record", "new.json"], folder)
    assert outcome.status == 0, outcome.errors
    record = read_json(folder / "new.json")
    if not record["provenance"]["instruction_set"].startswith(("AVX2", "AVX-512")):
        pytest.skip("the files were written with fused multiply-add, and results without it differ by rounding")
    return record


def fields(value, path=""):
    if isinstance(value, dict):
        return {field for key, part in value.items() for field in fields(part, f"{path}.{key}")}
    if isinstance(value, list):
        return {field for part in value for field in fields(part, f"{path}[]")}
    return {path}


@pytest.mark.parametrize("resumed", [True, False], ids=["resumed", "from the start"])
@pytest.mark.parametrize("name", OPTIONS)
def test_a_run_ends_where_the_release_ended(tmp_path, name, resumed):
    old = read_json(RELEASED / f"{name}.json")
    assert freshness.read_json(RELEASED / f"{name}.json", old["kind"]) == old
    resume = ["--resume", RELEASED / f"{name}.checkpoint"] if resumed else []
    new = record_of(tmp_path, "train", *OPTIONS[name].split(), *resume)
    digest = "values_digest" if name in RUNS["tabular"] else "parameters_digest"
    assert (new[digest], new["counts"]) == (old[digest], old["counts"])
    assert {field for field in fields(old) - fields(new) if not field.startswith((".machine", ".warnings"))} == set()


@pytest.mark.parametrize("name", RUNS["runs"])
def test_a_policy_has_the_returns_it_had(tmp_path, name):
    new = record_of(tmp_path, "evaluate", RELEASED / f"{name}.policy", "--episodes", 4)
    assert new["returns"] == read_json(RELEASED / f"{name}.evaluation.json")["returns"]


def test_a_tune_folder_resumes_with_its_finished_trials(tmp_path):
    trials = shutil.copytree(RELEASED / "tune", tmp_path / "tune") / "trials"
    finished, lost = read_json(trials / "0000-0.json"), read_json(trials / "0001-0.json")
    (trials / "0001-0.json").unlink()
    study = ["--study", str(RELEASED / "study.toml"), "--trials", "2"]
    outcome = run(["tune", *study, "--output", "tune", "--resume"], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert read_json(trials / "0000-0.json") == finished
    assert read_json(trials / "0001-0.json")["setting"] == lost["setting"]


def test_limits_open():
    stored = read_json(RELEASED / "limits.json")
    limits = read_limits(RELEASED / "limits.json", stored["machine"])
    assert limits.samples
    assert {name: vars(sample) for name, sample in limits.samples.items()} == stored["samples"]


def test_a_regress_record_is_a_base():
    ((name, rounds),) = read_json(RELEASED / "regress.json")["first"].items()
    assert read_base(RELEASED / "regress.json").seconds == {name: [head for _, head in rounds]}


def test_a_history_is_extended(tmp_path):
    path = shutil.copy(RELEASED / "history.jsonl", tmp_path / "history.jsonl")
    line = json.loads(path.read_text())
    append_line(path, line)
    assert read_history(path) == [line, line]
