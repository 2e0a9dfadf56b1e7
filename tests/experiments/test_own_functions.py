"""A study's own functions run when the user names its file, and never from records alone."""

import csv
import sys

import pytest
from program import read_json, run

from prl.report.writing import write_report
from prl.study.planning.study import load_study

FUNCTIONS = """
def steps(record, unit=1):
    return record["counts"]["environment_steps"] / unit
def limit(subject, baseline):
    return 1000
def always(record):
    return True
def absent(record):
    return record["no such field"]
def nothing(record):
    pass
"""
STUDY = """
options = { env = "CartPole-v1", rounds = 2, envs = 2, hidden = [4], epochs = 1, warmup-rounds = 0 }
[groups.g]
replicates = 1
shows = ["communication"]
cells = { short = { steps-per-round = 64 }, long = { steps-per-round = 128 } }

[[comparison]]
id = "own"
quantity = "own_metrics:steps"
arguments = { unit = 2 }
subjects = "g-short"

[[comparison]]
id = "race"
quantity = "steps_per_second"
subjects = "g-long"
baseline = "g-short"
differs = "steps-per-round"
bound = "own_metrics:limit"
fastest = true
only_if = "own_metrics:always"

[[table]]
id = "counts"
title = "Steps"
rows = [{ cell = "g-long" }]
columns = [
  { heading = "steps", quantity = "own_metrics:steps" },
  { heading = "absent", quantity = "own_metrics:absent", otherwise = "none" },
  { heading = "bound", comparison = "race", shows = "bound" },
]
"""


@pytest.fixture(autouse=True)
def fresh_imports(monkeypatch, no_drawing):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr("prl.study.functions._own", {})
    yield
    sys.modules.pop("own_metrics", None)


def write_study(folder, text=STUDY):
    (folder / "own_metrics.py").write_text(FUNCTIONS)
    (folder / "mine.toml").write_text(text)
    return folder / "mine.toml"


@pytest.fixture(scope="module")
def measured(tmp_path_factory):
    study = write_study(tmp_path_factory.mktemp("study"))
    folder = tmp_path_factory.mktemp("elsewhere")
    outcome = run(["reproduce", "--study", str(study), "--output", "out"], folder)
    assert outcome.status == 0, outcome.errors
    (folder / "errors.txt").write_text(outcome.errors)
    return folder / "out"


def results_in(folder):
    estimates = {row["id"]: row for row in read_json(folder / "estimates.json")["estimates"]}
    (row,) = csv.DictReader((folder / "tables/mine/counts.csv").read_text().splitlines())
    return estimates, row


def redraw(measured, folder, study=None):
    write_report(measured, folder, study_file=study)


def test_the_functions_beside_a_named_study_run(measured, tmp_path):
    estimates, row = results_in(measured)
    assert estimates["mine.own:g-short"]["value"] == pytest.approx(64)
    assert estimates["mine.race:g-long/g-short"]["bound"] == pytest.approx(1000)
    assert row == {"steps": "256", "absent": "none", "bound": "1000"}
    redraw(measured, tmp_path, write_study(tmp_path))
    assert results_in(tmp_path) == (estimates, row)


@pytest.mark.parametrize("names_a_file", [False, True])
def test_a_function_that_only_the_records_name_is_not_imported(measured, tmp_path, names_a_file):
    without_functions = write_study(tmp_path, STUDY.partition("[[comparison]]")[0])
    sys.path.append(str(tmp_path))
    redraw(measured, tmp_path, without_functions if names_a_file else None)
    assert "own_metrics" not in sys.modules


def test_the_error_behind_an_empty_column_is_named_once(measured):
    (warning,) = (line for line in (measured.parent / "errors.txt").read_text().splitlines() if "own_metrics" in line)
    assert "own_metrics:absent" in warning and "no such field" in warning


@pytest.mark.parametrize("function", ["absent", "nothing"])
def test_a_function_that_gives_no_number_is_named(measured, tmp_path, function):
    study = write_study(tmp_path, STUDY.replace('steps"\narguments = { unit = 2 }', f'{function}"'))
    with pytest.raises(ValueError, match=f"own_metrics:{function}"):
        redraw(measured, tmp_path, study)


@pytest.mark.parametrize(
    ("right", "wrong", "named"),
    [
        ("own_metrics:steps", "own_metric:steps", "'own_metric'"),
        ("own_metrics:steps", "own_metrics.py:steps", "without"),
        ("own_metrics:steps", "experiments.own_metrics:steps", "experiments.own_metrics"),
        (":absent", ":absnt", "absnt"),
        ("unit = 2", "units = 2", "units"),
        (":limit", ":always", "bound"),
        (":always", ":limit", "only_if"),
    ],
)
def test_a_mistake_in_a_functions_name_or_arguments_is_found_before_the_runs(tmp_path, right, wrong, named):
    with pytest.raises(ValueError, match=named):
        load_study(write_study(tmp_path, STUDY.replace(right, wrong)))
