"""Which runs of the learning rules a profile plans, and which it leaves out."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
import synthetic

from prl.study.machine.build import Build
from prl.study.costs.calibration import StepCosts
from prl.study.definitions import load_experiments
from prl.study.planning.runs import Stage
from prl.study.planning.profile import load_profile
from prl.study.planning.study import study_named
from prl.study.planning.study import StudyCell

DEFAULT = study_named("rules")
CELLS = DEFAULT.cells
BUILD = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, ())


def cell_named(name: str) -> StudyCell:
    return next(cell for cell in CELLS if cell.name == f"rules.{name}")


def stages_of(name: str) -> list[Stage]:
    profile = load_profile(name)
    return study_named("rules").stages(profile, BUILD, StepCosts())


@pytest.mark.parametrize("name", ["smoke", "default", "full"])
def test_every_run_has_a_record_of_its_own(name: str) -> None:
    stages = stages_of(name)
    records = [run.record for stage in stages for run in stage.runs]
    assert len(set(records)) == len(records)
    for stage in stages:
        timed = {run.cell.timed for run in stage.runs}  # type: ignore[attr-defined]
        assert stage.slots == (1 if timed == {True} else 2)


@pytest.mark.parametrize(("name", "limit"), [("smoke", 25.0), ("default", 375.0)])
def test_stages_stay_within_their_part_of_a_profile(name: str, limit: float) -> None:
    stages = stages_of(name)
    assert sum(run.estimate_seconds / stage.slots for stage in stages for run in stage.runs) < limit


def test_default_profile_decides_by_five_seeds_or_more() -> None:
    stages = stages_of("default")
    seeds: dict[str, set[int]] = {}
    for stage in stages:
        for run in stage.runs:
            seeds.setdefault(run.cell.name, set()).add(run.replicate)
    # Rates are launches of a process, whose number is an amount of its own; whether a rule learns is seeds. Uniform replay
    # stands beside what a claim is about, and decides none.
    launches = {"seeds": 20, "slow_seeds": 10, "deciding_seeds": 50, "lag_seeds": 20, "actor_seeds": 10, "uniform_seeds": 10, "rate_launches": 6}
    assert seeds == {cell.name: set(range(1, launches[cell.replicates] + 1)) for cell in CELLS if "default" not in cell.omit_in}


def test_smoke_runs_a_part_of_the_steps() -> None:
    words = cell_named("learning-a2c").arguments(load_profile("smoke").rules, 2, StepCosts())
    assert words[words.index("--steps") + 1] == "20000"
    assert words[words.index("--seed") + 1] == "2"
    words = cell_named("learning-reinforce").arguments(load_profile("smoke").rules, 1, StepCosts())
    assert words[words.index("--rounds") + 1] == "12"


def test_cells_that_the_runner_refuses_or_does_not_know_are_left_out_with_the_reason() -> None:
    lock_step = {"collect": "serial", "inference": "workers", "agreement": "none", "schedule": "lock-step"}
    matrix = (
        {"algorithm": "a2c", **lock_step, "available": True, "reason": ""},
        {"algorithm": "vtrace", **lock_step, "available": False, "reason": "not today"},
    )
    build = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, matrix)
    cells = tuple(cell_named(name) for name in ("learning-a2c", "learning-vtrace", "a3c-asynchronous-threads-2"))
    rules = replace(DEFAULT, cells=cells)
    planned = {run.cell.name for stage in rules.stages(load_profile("default"), build, StepCosts()) for run in stage.runs}
    assert planned == {"rules.learning-a2c"}
    assert rules.plan(build)["unavailable"] == {
        "rules.learning-vtrace": "not today",
        "rules.a3c-asynchronous-threads-2": "the runner has no such mode",
    }


def test_experiments_name_cells_that_exist() -> None:
    names = {cell.name.removeprefix("rules.") for cell in CELLS}
    experiments = load_experiments()
    for key in ("rules.learning", "D3.c3", "D3.c5", "D1.c4"):
        assert {row["cell"] for row in experiments[key].parameters["rows"]} <= names
    lag, forms = experiments["D3.c4"].parameters, experiments["D3.c3"].parameters
    assert {f"{lag[form]}-{at}" for form in ("corrected", "uncorrected") for at in lag["lags"]} <= names
    assert {entry["cell"] for entry in lag["measured"]} <= names
    assert set(lag["decides"]) <= set(lag["lags"])
    assert {pair[form] for pair in forms["ratios"] for form in ("synchronous", "asynchronous")} <= names
    assert set(forms["decides"]) <= names and experiments["D1.c4"].parameters["decides"] in names
    actors = experiments["D3.c5"].parameters
    assert {f"{actors['rates']}-{n}" for n in actors["actors"]} | {actors["learning"]} <= names


def test_lags_are_what_their_names_say() -> None:
    for cell in CELLS:
        if cell.group == "lag":
            form, _, lag = cell.name.removeprefix("rules.lag-").partition("-")
            options = dict(cell.options)
            assert options["lag"] == lag
            assert options.get("correct-off-policy", "true") == ("true" if form == "corrected" else "false")
