"""The GPU study: what it plans, and its ratios from known records. The results of its earlier design open."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest
import synthetic
from program import ROOT
from study_runs import row_of, with_runs

from prl.report.pages import markdown_text
from prl.report.writing import opened
from prl.study.costs.calibration import StepCosts
from prl.study.machine import gpu
from prl.study.machine.build import Build
from prl.study.planning.profile import load_profile
from prl.study.planning.study import study_named
from prl.study.running.freshness import RecordError

STUDY = study_named("gpu")
NO_DEVICE = "no CUDA device: the driver sees no GPU"
STORED = ROOT / "tests/stored/bf64acce"


def build(reason: str = "", learner_reason: str = "") -> Build:
    gpus = () if reason else ("H200",)
    machine = synthetic.MACHINE | {"usable_cores": 24, "physical_cores": 12}
    return Build(Path("prl"), synthetic.BUILD, machine, (), reason, learner_reason, (), gpus, reason or learner_reason)


@pytest.fixture(autouse=True)
def with_simulators(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("prl.study.planning.configuration.missing_software", lambda *_: "")


def planned(machine: Build) -> dict[str, Any]:
    stages = STUDY.stages(load_profile("default"), machine, StepCosts())
    return {run.cell.name: run.cell for stage in stages for run in stage.runs}


def record(steps_per_second: float, learner: str = "") -> dict[str, Any]:
    on_gpu = {"gpu": {"device": "H200", "learner": learner, "peak_memory_bytes": 5e6}} if learner else {}
    return {"steps_per_second": steps_per_second, "seconds": {"rounds": [{"total": 1.0, "learn": 0.5}]}, **on_gpu}


def test_with_a_device_all_cells_are_planned_and_without_one_none() -> None:
    assert planned(build()).keys() == {cell.name for cell in STUDY.cells_on(build())}
    assert not planned(build(NO_DEVICE))


def test_without_a_libtorch_for_the_device_only_the_cpu_learns() -> None:
    cells = planned(build(learner_reason="LibTorch is for processors")).values()
    assert {cell.option("gpu-learner") for cell in cells} == {"", "processor"}
    assert not any(cell.learns_on_gpu for cell in cells)


def test_every_gpu_row_has_a_baseline_with_its_settings_on_all_cores() -> None:
    cells = planned(build())
    on_gpu = {name for name, cell in cells.items() if cell.learns_on_gpu or cell.option("collect") == "gpu"}
    pairs = {
        subject: (baseline, entry) for entry in STUDY.comparisons for subject, baseline in entry.rows(cells) if baseline
    }
    assert on_gpu and on_gpu <= pairs.keys()
    for name in on_gpu:
        baseline, comparison = pairs[name]
        assert cells[baseline].option("learner-threads") == "12"
        different = {option for option, _ in set(cells[name].options) ^ set(cells[baseline].options)}
        assert different <= set(comparison.differs), name


def test_a_speedup_is_over_all_cores_at_the_same_size() -> None:
    runs = {
        "gpu.ppo_4096-cartpole-cpu": [record(1000.0)] * 3,
        "gpu.ppo_4096-cartpole-kernels": [record(2000.0, "kernels")] * 3,
        "gpu.ppo_65536-cartpole-cpu": [record(500.0)] * 3,
        "gpu.ppo_65536-cartpole-kernels": [record(8000.0, "kernels")] * 3,
    }
    study = with_runs("gpu", runs)
    small, large = (row_of(study.item("speed"), size, "kernels") for size in ("4,096", "65,536"))
    assert [row["speedup over all cores"].value for row in (small, large)] == pytest.approx([2, 16])
    assert row_of(study.item("speed"), "all cores")["peak GPU memory"] is None
    assert "H200" in markdown_text("studies/gpu", {"study": study})


def test_a_row_says_if_one_of_its_runs_lost_a_graph() -> None:
    sound = record(1.0, "libtorch")
    eager = record(1.0, "libtorch")
    eager["gpu"]["graph_fallbacks"] = 1
    runs = {"gpu.ppo_4096-cartpole-libtorch": [sound, sound], "gpu.ppo_65536-cartpole-libtorch": [sound, eager]}
    table = with_runs("gpu", runs).item("speed")
    assert row_of(table, "4,096")["learner"] == "libtorch" != row_of(table, "65,536")["learner"]


@pytest.mark.parametrize("archive", ["gpu.tar.xz", "gpu-kernels.tar.xz"])
def test_a_released_result_shows_its_kernels_and_checks(archive: str) -> None:
    with opened(STORED / archive) as results:
        study = results.studies["gpu"]
        ((_, _, _, rate, speedup, _),) = (row.cells for row in study.item("kernels").measured)
        assert (rate.value, speedup) == pytest.approx((28e6, 7))
        assert "Scripted GPU" in markdown_text("studies/gpu", {"study": study})


def test_a_released_result_shows_all_runs_of_the_earlier_design() -> None:
    with opened(STORED / "gpu.tar.xz") as results:
        study = results.studies["gpu"]
        rows = [*study.item("speed").measured, *study.item("learning").measured]
        assert len(rows) == len(results.records.runs) > 0


def test_no_timing_of_a_stand_in_is_shown(tmp_path: Path) -> None:
    shutil.unpack_archive(STORED / "gpu.tar.xz", tmp_path)
    for path in tmp_path.iterdir():
        path.write_text(path.read_text().replace("Scripted GPU", "Stand-in"))
    with opened(tmp_path) as results:
        assert {results.records.cell(cell)["collect"] for cell in results.records.runs} == {"serial", "threads"}
        assert not results.studies["gpu"].item("kernels")


@pytest.mark.parametrize(
    "text", ["", "{}", '{"context": {}, "benchmarks": []}', '{"context": {"device": "x"}, "benchmarks": []}']
)
def test_a_foreign_document_is_refused_by_name(tmp_path: Path, text: str) -> None:
    assert gpu.read_kernels(tmp_path) is None
    (tmp_path / gpu.FILE_NAME).write_text(text)
    with pytest.raises(RecordError, match=gpu.FILE_NAME):
        gpu.read_kernels(tmp_path)
