"""Plans on other machines, their estimates, and study files with mistakes."""

from dataclasses import replace
from pathlib import Path

import pytest
import synthetic
from small_task import FAKE_RUNNER, task_of

from prl.study.costs.calibration import StepCosts
from prl.study.machine.build import Build
from prl.study.planning.estimate import slowness, wall_seconds
from prl.study.planning.profile import load_profile
from prl.study.planning.study import FOLDER, load_study, study_named
from prl.study.planning.task import Costs


def stages(study, cpus=2, cores=2):
    # Rows with a PyTorch module are left out where the memory cannot hold an interpreter for each worker.
    sizes = {"usable_cores": cpus, "physical_cores": cores, "memory_bytes": cores * 2**32}
    build = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE | sizes, ())
    return study_named(study).stages(load_profile("default"), build, StepCosts())


@pytest.mark.parametrize(
    ("cpus", "cores", "counts"),
    [
        (2, 2, {2}),
        (16, 16, {2, 4, 8, 16}),
        (128, 64, {2, 4, 8, 16, 32, 64}),
        (12, 12, {2, 3, 6, 12}),
    ],
)
def test_workers_are_swept_up_to_the_physical_cores_on_one_problem(cpus, cores, counts):
    for stage in (stage for stage in stages("workers", cpus, cores) if not stage.runs[0].cell.control):
        runs = [synthetic.parse_options(list(run.arguments)) for run in stage.runs]
        if stage.runs[0].cell.name.startswith("workers.grid_"):
            # The grid is the same on every machine.
            assert {int(run.get("workers", 1)) for run in runs} == {1, 2}
            continue
        assert {int(run["workers"]) for run in runs} == {1, *counts}
        (sizes,) = {(run["envs"], run["steps-per-round"], run["minibatch"]) for run in runs}
        assert all(int(size) % count == 0 for size in sizes for count in counts)


def test_a_slower_machine_lengthens_computing_more_than_waiting():
    usual = Costs(StepCosts(learning=1e-4), {"seconds_without_cost": 2.0})
    slow = Costs(replace(usual.pendulum, learning=2e-4), {"seconds_without_cost": 4.0})
    assert slowness(slow) == pytest.approx(2 * slowness(usual))
    slow_python, fast_python = (replace(usual, pendulum=replace(usual.pendulum, design=cost)) for cost in (0, 2e-3))
    assert slowness(slow_python) > slowness(fast_python)
    longer = {s.group: wall_seconds(s, s.runs[0], 2) / wall_seconds(s, s.runs[0], 1) for s in stages("ppo")}
    assert longer["learning"] == pytest.approx(2) and longer["wait"] < 1.3


@pytest.mark.parametrize(
    ("right", "wrong", "named"),
    [("requirements.txt", "requirement*.text", "requirement*.text"), ("order =", "place =", "order")],
)
def test_a_mistake_in_a_study_names_the_file_and_the_cause(tmp_path, right, wrong, named):
    (tmp_path / "mine.toml").write_text((FOLDER / "workers.toml").read_text().replace(right, wrong))
    with pytest.raises(ValueError, match=r"mine\.toml") as error:
        load_study(tmp_path / "mine.toml")
    assert named in str(error.value)


def test_ray_rows_that_cannot_fit_the_memory_are_not_run():
    machine = {**synthetic.MACHINE, "usable_cores": 16, "physical_cores": 16, "memory_bytes": 4e9}
    reasons = study_named("ppo").reasons(Build(Path("prl"), synthetic.BUILD, machine, ()))
    assert "memory" in reasons["as_is.torch-ray-16"] and "memory" not in reasons.get("as_is.torch-ray-8", "")


@pytest.mark.parametrize(("only", "has_control"), [("gpu", False), ("gpu.sac", False), ("gpu,rules", True)])
def test_the_control_runs_if_a_named_study_needs_it(only, has_control):
    task = task_of("--only", only, "--prl", FAKE_RUNNER)
    assert task.chosen_groups(study_named("workers")) == ({"control"} if has_control else set())
