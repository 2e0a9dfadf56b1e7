"""What the report says of a GPU: without one nothing but why, with one the ratios, shares and rates of known figures."""

from __future__ import annotations

import json
import math
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import synthetic

from prl.study.machine import gpu
from prl.study.machine.build import Build
from prl.study.costs.calibration import StepCosts
from prl.study.documents import load_documents
from prl.study.running.freshness import RecordError
from prl.study.planning.profile import load_profile
from prl.study.planning.study import load_studies, study_named
from plots.pages.section import section_blocks
from prl.report.records import RecordSet
from plots.render.blocks import FilesOnly, Paragraph, Table, all_blocks
from plots.render.formats import size
from plots import gpu as section
from plots.ppo.speed_tables import speed_rows

STUDY = next(study for study in load_studies() if study.name == "gpu")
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


def records(kernels: dict[str, Any] | None = None) -> RecordSet:
    """The GPU makes whole rounds twice as fast as the threads, and collects eight times as fast."""
    runs = {}
    for cell in (cell for cell in STUDY.cells if cell.group == "speed"):
        on_gpu = "gpu" in cell.name.rpartition(".")[2]
        made = record(2000.0, 0.25, 0.125, 0.0625) if on_gpu else record(1000.0, 1.0, None)
        runs[cell.name] = {launch: made for launch in (1, 2, 3)}
    return RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {}, runs, {}, None, kernels)


def tables(made: RecordSet) -> dict[str, Table]:
    page = section_blocks(STUDY, load_documents(), made, lambda experiment: Paragraph(experiment.line))
    blocks = list(all_blocks(page, FilesOnly))
    return {block.id: block for block in blocks if isinstance(block, Table)}


def test_without_a_device_nothing_is_planned_and_every_row_says_why() -> None:
    assert STUDY.stages(load_profile("default"), build(NO_DEVICE), StepCosts()) == []
    assert set(STUDY.reasons(build(NO_DEVICE)).values()) == {NO_DEVICE}
    missing = {cell.name: NO_DEVICE for cell in STUDY.cells}
    made = RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {}, {}, missing, None)
    for table in tables(made).values():
        assert table.rows
        for row in table.rows:
            assert not row.measured
            assert "not run: no CUDA device" in " ".join(map(str, row.cells))
    (judged,) = section.judge(STUDY, load_documents(), made)
    assert str(judged.verdict) == f"not run: {NO_DEVICE}"


def test_with_a_device_all_cells_are_planned() -> None:
    runs = [run for stage in STUDY.stages(load_profile("default"), build(""), StepCosts()) for run in stage.runs]
    assert {run.cell.name for run in runs} == {cell.name for cell in STUDY.cells}


def test_cells_that_learn_on_the_device_want_a_libtorch_for_it() -> None:
    left_out = STUDY.reasons(build("", "LibTorch is for processors"))
    assert left_out == {f"gpu.speed-{name}-gpu-in-place": "LibTorch is for processors" for name in ("cartpole", "pendulum")}


def test_ratios_and_shares_are_those_of_the_records() -> None:
    rows = {row.cells[:2]: row.cells for row in tables(records())["D4.gpu"].rows}
    ours = rows["CartPole-v1", "GPU"]
    assert (ours[2], ours[4], ours[5]) == ("2,000", "2.00", "8,000")
    assert ours[6:8] == ("12 %", "6.2 %")
    assert rows["CartPole-v1", "2 threads"][6] == "–"
    (judged,) = section.judge(STUDY, load_documents(), records())
    assert judged.verdict.kind.value == "not judged"
    assert [evidence.measured for evidence in judged.evidence[:2]] == ["2.00", "8.00"]


def test_the_best_size_of_a_kernel_is_shown_beside_what_is_to_be_reached() -> None:
    rows = tables(records(KERNELS))["GPU.kernels"].rows
    assert rows[0].cells[1:4] == ("environments:128", "3.00 ms", "40.0 G steps/s")
    assert rows[0].cells[5] == "200 %"
    assert "not in gpu.sh's document" in str(rows[1].cells[3])
    text = section.checks_text(KERNELS)
    assert "NVIDIA H200" in text and "1 of 2 checks" in text and "failing: vtrace" in text


def test_only_the_gpus_rows_have_a_peak_memory() -> None:
    table = tables(records())["D4.gpu"]
    peaks = {row.cells[1]: row.cells[table.columns.index("peak GPU memory")] for row in table.rows}
    assert peaks["GPU"] == size(5e6) and peaks["all cores"] == "–"


def test_the_ppo_studys_gpu_row_is_compared_with_a_serial_run_of_the_same_network() -> None:
    ppo = study_named("ppo")
    rates = {"as_is.serial": 1000.0, "as_is.serial-linear": 2000.0, "as_is.gpu": 6000.0}
    runs = {cell: dict.fromkeys((1, 2, 3), record(rate, 1.0, None)) for cell, rate in rates.items()}
    made = RecordSet({"machine": synthetic.MACHINE, **ppo.plan(build(""))}, {}, runs, {}, None)
    rows = speed_rows(ppo.experiment("D4.speed"), load_documents(), made, "as_is")
    speedups = {row.definition.cell: row.speedup for row in rows}
    assert speedups["gpu"].value == pytest.approx(3) and not speedups["gpu"].faults
    assert speedups["serial-linear"].value == pytest.approx(2) and not speedups["serial-linear"].faults


def test_the_baseline_has_all_of_the_machines_cores() -> None:
    large = replace(build(""), machine=synthetic.MACHINE | {"usable_cores": 24, "physical_cores": 12})
    (baseline,) = (cell for cell in STUDY.cells_on(large) if cell.name == "gpu.speed-cartpole-all-cores")
    assert baseline.workers == 12 and baseline.option("learner-threads") == "12"

    made = records()
    made.runs[baseline.name] = dict.fromkeys((1, 2, 3), record(4000.0, 1.0, None))
    table = tables(made)["D4.gpu"]
    (ours,) = (row.cells for row in table.rows if row.cells[:2] == ("CartPole-v1", "GPU"))
    assert ours[table.columns.index("over all cores")].startswith("0.500")

    on_gpu = {"name": "rollout_64x64/CartPole-v1/environments:64", "run_type": "iteration", "real_time": 1, "time_unit": "s"}
    rows = [on_gpu | {"steps/s": 6e8}, on_gpu | {"name": f"cpu_all_cores/{on_gpu['name']}", "steps/s": 2e8}]
    (row,) = (row for row in tables(records(KERNELS | {"benchmarks": rows}))["GPU.kernels"].rows if row.measured)
    assert row.cells[-1] == "3.00"


@pytest.mark.parametrize("device", ["Stand-in", "the processor in the device's place"])
def test_no_timing_of_a_stand_in_is_shown(device: str) -> None:
    table = tables(records(KERNELS | {"context": {"device": device}}))["GPU.kernels"]
    assert not any(row.measured for row in table.rows)


def test_a_record_without_a_kernel_has_no_share_of_it() -> None:
    assert math.isnan(section.kernel_share(record(1.0, 1.0, None)))


@pytest.mark.parametrize("text", ["", "{}", '{"context": {}, "benchmarks": []}', '{"context": {"device": "x"}, "benchmarks": []}'])
def test_a_foreign_document_is_refused_by_name(tmp_path: Path, text: str) -> None:
    assert gpu.read_kernels(tmp_path) is None
    (tmp_path / gpu.FILE_NAME).write_text(text)
    with pytest.raises(RecordError, match=gpu.FILE_NAME):
        gpu.read_kernels(tmp_path)
    (tmp_path / gpu.FILE_NAME).write_text(json.dumps(KERNELS))
    assert gpu.read_kernels(tmp_path) == KERNELS
