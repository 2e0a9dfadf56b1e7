"""The GPU study: what it plans, and its ratios, shares and rates from known records."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import synthetic
from study_runs import row_of, with_runs

from prl.report.pages import markdown_text
from prl.study.costs.calibration import StepCosts
from prl.study.machine import gpu
from prl.study.machine.build import Build
from prl.study.planning.profile import load_profile
from prl.study.planning.study import study_named
from prl.study.running.freshness import RecordError

STUDY = study_named("gpu")
NO_DEVICE = "no CUDA device: the driver sees no GPU"

KERNELS = {
    "context": {"device": "NVIDIA H200", "driver": "13.0", "capability": "9.0", "cuda": "13.0"},
    "benchmarks": [
        {"name": "check/rollout_64x64/CartPole-v1", "run_type": "check", "error_occurred": False},
        {"name": "check/vtrace", "run_type": "check", "error_occurred": True},
        {"name": "random_steps/CartPole-v1/environments:64", "run_type": "iteration", "real_time": 2e6, "time_unit": "ns", "steps/s": 1e10},
        {"name": "random_steps/CartPole-v1/environments:128", "run_type": "iteration", "real_time": 3e6, "time_unit": "ns", "steps/s": 4e10},
        {"name": "random_steps/CartPole-v10/environments:1", "run_type": "iteration", "real_time": 1.0, "time_unit": "s", "steps/s": 9e10},
    ],
}  # fmt: skip


def build(reason: str, learner_reason: str = "") -> Build:
    cell = {"algorithm": "ppo", "inference": "workers", "agreement": "none", "available": True}
    cells = [{**cell, "collect": where, "schedule": schedule} for where in ("serial", "threads", "gpu")
             for schedule in ("lock-step", "pipelined")]  # fmt: skip
    return Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, tuple(cells), reason, learner_reason)


def record(steps_per_second: float, collect: float, kernel: float | None, copies: float = 0.0) -> dict[str, Any]:
    """A second's round, of which `collect` seconds are collecting."""
    moved = {"transfer_seconds": copies / 2}
    return {
        "steps_per_second": steps_per_second,
        "counts": {"environment_steps": int(steps_per_second)},
        "seconds": {"collect": collect, "rounds": [{"total": 1.0}]},
        "communication": {"weights": moved, "trajectories": moved},
        **({} if kernel is None else {"gpu": {"kernel_seconds": kernel, "peak_memory_bytes": 5e6}}),
    }


def test_with_a_device_all_cells_are_planned() -> None:
    runs = [run for stage in STUDY.stages(load_profile("default"), build(""), StepCosts()) for run in stage.runs]
    assert {run.cell.name for run in runs} == {cell.name for cell in STUDY.cells}


def test_cells_that_learn_on_the_device_want_a_libtorch_for_it() -> None:
    left_out = STUDY.reasons(build("", "LibTorch is for processors"))
    assert left_out == {f"gpu.speed-{name}-gpu-in-place": "LibTorch is for processors" for name in ("cartpole", "pendulum")}


@pytest.mark.parametrize("text", ["", "{}", '{"context": {}, "benchmarks": []}', '{"context": {"device": "x"}, "benchmarks": []}'])
def test_a_foreign_document_is_refused_by_name(tmp_path: Path, text: str) -> None:
    assert gpu.read_kernels(tmp_path) is None
    (tmp_path / gpu.FILE_NAME).write_text(text)
    with pytest.raises(RecordError, match=gpu.FILE_NAME):
        gpu.read_kernels(tmp_path)
    (tmp_path / gpu.FILE_NAME).write_text(json.dumps(KERNELS))
    assert gpu.read_kernels(tmp_path) == KERNELS


def test_without_a_device_nothing_is_planned() -> None:
    assert STUDY.stages(load_profile("default"), build(NO_DEVICE), StepCosts()) == []
    assert set(STUDY.reasons(build(NO_DEVICE)).values()) == {NO_DEVICE}


def test_the_baseline_has_all_of_the_machines_cores() -> None:
    large = replace(build(""), machine=synthetic.MACHINE | {"usable_cores": 24, "physical_cores": 12})
    (baseline,) = (cell for cell in STUDY.cells_on(large) if cell.name == "gpu.speed-cartpole-all-cores")
    assert baseline.workers == 12 and baseline.option("learner-threads") == "12"


def test_ratios_and_shares_are_those_of_the_records() -> None:
    runs = {
        "gpu.speed-cartpole-gpu": [record(2000.0, 0.25, 0.125, 0.0625)] * 3,
        "gpu.speed-cartpole-threads": [record(1000.0, 1.0, None)] * 3,
        "gpu.speed-cartpole-all-cores": [record(4000.0, 1.0, None)] * 3,
    }
    study = with_runs("gpu", runs)
    row = row_of(study.item("speed"), "GPU rollouts")
    headings = ("speedup over 2 threads", "speedup over all cores", "collecting, steps/s", "kernel", "copies")
    assert [row[heading].value for heading in headings] == pytest.approx([2, 0.5, 8000, 0.125, 0.0625])
    assert row_of(study.item("speed"), "all cores")["peak GPU memory"] is None
    assert study.item("speeds").files()


def test_a_kernel_is_shown_at_its_best_size_beside_the_cpu_and_our_goal() -> None:
    on_cpu = KERNELS["benchmarks"][2] | {"name": "cpu_all_cores/random_steps/CartPole-v1/environments:64"}
    study = with_runs("gpu", {}, gpu_kernels=KERNELS | {"benchmarks": [*KERNELS["benchmarks"], on_cpu]})
    ((_, size, time, rate, speedup, of_goal),) = (row.cells for row in study.item("kernels").measured)
    assert size == "environments:128"
    assert (time.value, rate.value, speedup, of_goal.value) == pytest.approx((3e-3, 4e10, 4, 2))
    assert "vtrace" in markdown_text("studies/gpu", {"study": study})


@pytest.mark.parametrize("device", ["Stand-in", "the processor in the device's place"])
def test_no_timing_of_a_stand_in_is_shown(device: str) -> None:
    assert not with_runs("gpu", {}, gpu_kernels=KERNELS | {"context": {"device": device}}).item("kernels")
