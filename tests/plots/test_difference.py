"""`prl difference`: what it lists, and when it fails."""

import json
import math
import shutil
from dataclasses import replace

import pytest
from program import ROOT, read_json

from prl.errors import Error
from prl.report import difference
from prl.report.difference import Difference, Side, figures_differ, main
from prl.report.estimates.measured import Measured

STORED = ROOT / "tests/stored"


def figure(value, low=math.nan, high=math.nan, **fields):
    return Measured(value, low, high, 5, **fields)


@pytest.mark.parametrize(
    ("a", "b", "differ"),
    [
        (figure(1, 0.9, 1.1), figure(1.5, 1.1, 2), False),
        (figure(1, 0.9, 1.1), figure(1.5, 1.2, math.inf), True),
        (figure(1), figure(1.05), False),
        (figure(1), figure(1.2), True),
        (figure(math.inf), figure(math.inf), False),
        (figure(math.nan), figure(1), True),
        (figure(1, 0.9, 1.1), figure(1, 0.9, 1.1, faults=("above its bound",)), True),
    ],
)
def test_figures_differ_beyond_their_intervals(a, b, differ):
    assert figures_differ(a, b) == figures_differ(b, a) == differ


@pytest.fixture
def twins(tmp_path):
    for name in "ab":
        shutil.unpack_archive(STORED / "90f9ecc5/own_study.tar.xz", tmp_path / name)
    return [str(tmp_path / name) for name in "ab"]


def change_runs(folder, change):
    for path in folder.glob("records/*-serial.*.json"):
        path.write_text(json.dumps(change(read_json(path))))


@pytest.mark.parametrize("strict", [[], ["--strict"]])
def test_comparing_nothing_is_a_failure(capsys, strict):
    assert main([str(STORED / "90f9ecc5/own_study.tar.xz"), str(STORED / "96d99820/study.tar.xz"), *strict]) == 2
    assert "FAILED: 0 figures" in capsys.readouterr().out


def test_other_timings_are_listed_and_fail_no_check(twins, tmp_path, capsys):
    assert main(twins) == 0
    assert "throughput" not in capsys.readouterr().out
    change_runs(tmp_path / "b", lambda run: run | {"steps_per_second": 100 * run["steps_per_second"]})
    assert main([*twins, "--strict"]) == 0
    assert "throughput" in capsys.readouterr().out


def test_other_parameters_fail_the_strict_check(twins, tmp_path):
    change_runs(tmp_path / "b", lambda run: run | {"parameters_digest": "other"})
    assert main(twins) == 0
    assert main([*twins, "--strict"]) == 1


def test_another_verdict_fails_the_strict_check(twins, monkeypatch, capsys):
    verdicts = iter(["confirmed", "refuted"])
    claim = {"id": "D4.c1", "group": "tested", "depends_on_machine": True, "evidence": []}
    monkeypatch.setattr(difference, "verdicts_document", lambda _: {"claims": [claim | {"verdict": next(verdicts)}]})
    assert main([*twins, "--strict"]) == 1
    assert "D4.c1" in capsys.readouterr().out


def test_a_doubled_timing_is_listed_although_the_intervals_overlap():
    with difference.opened(STORED / "90f9ecc5/own_study.tar.xz") as results:
        a, b = Side(ROOT, results), Side(ROOT, results)
    timing = figure(1, 0.5, 3)
    a.figures = {"doubled": timing, "near": timing, "single": replace(timing, n=1, baseline="serial")}
    b.figures = {"doubled": figure(2, 0.5, 3), "near": figure(1.9, 0.5, 3), "single": figure(9, 8, 10)}
    assert Difference(a, b).differing == [(timing, b.figures["doubled"])]


def test_machines_with_other_cpus_repeat_their_quick_runs():
    first, second, *_ = sorted(ROOT.glob("results/machines/*.tar.xz"))
    assert main([str(first), str(second), "--strict"]) == 0


def test_a_folder_without_records_is_named(twins, tmp_path):
    with pytest.raises(Error, match="empty"):
        main([twins[0], str(tmp_path / "empty")])
