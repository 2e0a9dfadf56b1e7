"""The comparison of several results folders."""

import csv
import json
import shutil
from dataclasses import replace

import pytest
from program import ROOT, read_json

from prl.report.machines import Machine, folder_names, workloads_of, write_comparison
from prl.report.writing import opened

STORED = ROOT / "tests/stored"
STUDY = STORED / "90f9ecc5/own_study.tar.xz"
pytestmark = pytest.mark.usefixtures("no_drawing")


def rows_of(path):
    return list(csv.DictReader(path.read_text().splitlines()))


def copy_with(folder, **settings):
    shutil.unpack_archive(STUDY, folder)
    for path in folder.glob("records/my_algorithms.*.json"):
        record = read_json(path)
        path.write_text(json.dumps(record | {"configuration": record["configuration"] | settings}))
    return folder


def test_quick_runs_are_ranked_by_their_fastest_whole_training(tmp_path):
    folders = sorted(ROOT.glob("results/machines/*.tar.xz"), reverse=True)[:2]
    write_comparison(folders, tmp_path, ["stopwatch"], latex=False)
    seconds = [float(row["best seconds"]) for row in rows_of(tmp_path / "tables/machines/headline.csv")]
    assert len(seconds) == 2 and seconds == sorted(seconds)


def test_each_run_has_its_own_speedups_and_the_output_keeps_its_estimates(tmp_path):
    folders = [copy_with(tmp_path / "a"), copy_with(tmp_path / "b")]
    before = (tmp_path / "a/estimates.json").read_bytes()
    write_comparison(folders, tmp_path / "a", [], latex=False)
    rows = rows_of(tmp_path / "a/tables/machines/my_algorithms.mine.csv")
    (speedup,) = (row for row in json.loads(before)["estimates"] if row["comparison"] == "my_algorithms.speedup")
    assert [row["run"] for row in rows] == ["a", "b"]
    assert float(rows[1]["speedup"]) == pytest.approx(speedup["value"], rel=0.01)
    assert (tmp_path / "a/estimates.json").read_bytes() == before


def test_a_setting_that_differs_is_named_but_not_the_seed(tmp_path):
    with opened(copy_with(tmp_path / "a", steps=1)) as a, opened(copy_with(tmp_path / "b", steps=2, seed=99)) as b:
        (workload,) = workloads_of([Machine("a", a), Machine("b", b)])
        assert workload.differences == {"steps": {"a": "1", "b": "2"}}


def test_runs_on_other_environments_are_not_compared(tmp_path):
    folders = [STUDY, copy_with(tmp_path / "b", environment="Acrobot-v1")]
    with pytest.raises(ValueError, match="Acrobot-v1"):
        write_comparison(folders, tmp_path / "both", [], latex=False)


def test_folders_get_the_shortest_names_that_tell_them_apart(tmp_path):
    folders = [tmp_path / "a/quick", tmp_path / "b/quick/records", tmp_path / "c.tar.xz"]
    assert folder_names(folders) == ["a/quick", "b/quick", "c"]
    with pytest.raises(ValueError, match="twice"):
        folder_names([tmp_path, tmp_path / "records"])


def test_several_worker_counts_give_a_curve_for_each_of_many_machines():
    with opened(STUDY) as results:
        (workload,) = workloads_of([Machine(f"run {number}", results) for number in range(9)])
        for machine, group in workload.groups.items():
            (parallel,) = group.having("speedup")
            workload.groups[machine] = replace(group, cells=(*group.cells, replace(parallel, workers=8)))
        (axes,) = workload.figure().panels
    assert [list(line.get_xdata()) for line in axes.lines] == [[2, 8]] * 9
