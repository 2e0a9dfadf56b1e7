"""Plans: order, launches, arguments and calibrated costs."""

from __future__ import annotations

from pathlib import Path

import pytest
import synthetic

from prl.study.machine.build import Build
from prl.study.costs.calibration import StepCosts, calibrate, step_cost_seconds, step_costs
from prl.study.planning.profile import load_profile, profile_names
from prl.study.planning.runs import interleave
from prl.study.planning.study import study_named

BUILD = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, ())
STUDY = study_named("ppo")
CELLS = {cell.name: cell for cell in STUDY.cells if not cell.program}


def test_launch_rounds_run_forth_and_back() -> None:
    a, b, c = (CELLS[f"wait.{name}"] for name in ("serial", "mpi-2", "mpi-4"))
    order = interleave([a, b, c], {a.name: 3, b.name: 3, c.name: 1})
    assert order == [(a, 1), (b, 1), (c, 1), (b, 2), (a, 2), (a, 3), (b, 3)]


def test_rows_without_verdict_run_once_where_they_take_long() -> None:
    amounts = STUDY.amounts_of(load_profile("default"))
    assert CELLS["busy.mpi-4"].count(amounts, 2) == 1
    assert CELLS["busy.mpi-4"].count(amounts, 4) == amounts["cost_launches"]
    assert CELLS["wait.mpi-16"].count(amounts, 2) == amounts["cost_launches"]
    assert CELLS["as_is.mpi-16"].count(amounts, 2) == 1
    assert CELLS["as_is.mpi-16"].count(amounts, 16) == amounts["launches"]
    assert CELLS["as_is.mpi-16-split"].count(amounts, 2) == 1
    assert CELLS["busy.mpi-4-split"].count(amounts, 2) == 0
    assert CELLS["busy.mpi-4-split"].count(amounts, 4) == amounts["cost_launches"]
    assert CELLS["wait.mpi-2-split"].count(amounts, 2) == amounts["cost_launches"]


def test_workers_that_wait_are_not_oversubscribed_unless_they_learn() -> None:
    assert not CELLS["wait.mpi-16"].oversubscribed(2)
    assert CELLS["wait.mpi-16-split"].oversubscribed(2) and not CELLS["wait.mpi-16-split"].oversubscribed(16)
    assert CELLS["busy.mpi-4"].oversubscribed(2) and CELLS["as_is.mpi-4"].oversubscribed(2)
    assert not CELLS["busy.mpi-2"].oversubscribed(2)


@pytest.mark.parametrize("name", profile_names())
def test_every_run_of_a_profile_has_a_record_of_its_own(name: str) -> None:
    stages = STUDY.stages(load_profile(name), BUILD, StepCosts(0.004))
    records = [run.record for stage in stages for run in stage.runs]
    assert len(records) == len(set(records))
    assert {stage.slots for stage in stages if "speed" in stage.title} == {1}


def test_rows_share_the_setting_that_gives_them_equal_bits() -> None:
    amounts = STUDY.amounts_of(load_profile("default"))
    cells = [cell for cell in CELLS.values() if cell.kind == "timing" and cell.option("envs") == "16"]
    lines = [cell.arguments(amounts, 1, StepCosts(0.004)) for cell in cells]
    for option in ("--envs", "--learner-threads", "--preset", "--seed", "--warmup-rounds"):
        assert len({line[line.index(option) + 1] for line in lines}) == 1, option


def test_step_cost_is_written_in_whole_microseconds() -> None:
    amounts = STUDY.amounts_of(load_profile("default"))
    arguments = CELLS["wait.mpi-4"].arguments(amounts, 1, StepCosts(0.004031))
    assert arguments[arguments.index("--step-cost") + 1] == "wait:4031us"
    arguments = CELLS["as_is.mpi-4"].arguments(amounts, 1, StepCosts(0.004031))
    assert arguments[arguments.index("--step-cost") + 1] == "none"


def test_calibrated_cost_makes_the_round_last_what_the_document_says() -> None:
    cost = step_cost_seconds(0.1, 2048, 245.0)
    assert 2048 / (2048 * cost + 0.1) == pytest.approx(245.0, rel=2e-4)
    # Smoke: the round of 256 steps lasts 256/245 s.
    assert 256 * step_cost_seconds(0.02, 256, 245.0) + 0.02 == pytest.approx(256 / 245, rel=2e-4)
    with pytest.raises(ValueError, match="without any step cost"):
        step_cost_seconds(9.0, 2048, 245.0)


def test_calibration_takes_the_median_round() -> None:
    record = {
        "configuration": {"steps_per_round": 2048},
        "seconds": {"rounds": [{"total": t, "learn": 0.5 * t} for t in (0.1, 5.0, 0.1, 0.2, 0.1)]},
    }
    document = calibrate(record, "calibration.serial.1-0.json", 245.0)
    assert document["round_seconds_without_cost"] == 0.1
    assert document["step_cost_seconds"] == step_cost_seconds(0.1, 2048, 245.0)
    assert step_costs(document).learning == 0.05 / 2048


def test_cells_that_the_runner_refuses_are_left_out_with_its_reason() -> None:
    matrix = [
        {"collect": "mpi", "inference": "workers", "agreement": "none", "available": False, "reason": "built without MPI"}
    ]
    build = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, tuple(matrix))
    stages = STUDY.stages(load_profile("smoke"), build, StepCosts(0.004))
    planned = {run.cell.name for stage in stages for run in stage.runs}
    assert "wait.mpi-4" not in planned and "wait.mpi-4-central" in planned and "wait.processes-4" in planned
    unavailable = STUDY.plan(build)["unavailable"]
    assert unavailable["wait.mpi-4"] == "built without MPI"
    assert unavailable["busy.mpi-4-split"] == "4 workers that burn CPU time and learn on 2 cores"


def test_unknown_profile_lists_the_known_ones() -> None:
    with pytest.raises(ValueError, match="smoke, default, full"):
        load_profile("hasty")
