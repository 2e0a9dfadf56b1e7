"""The study `stopwatch`: its plan on machines of every size, its frozen seeds, and its place in the quick profile."""

import json
import re
import shlex
import shutil
from dataclasses import replace
from pathlib import Path

import gymnasium
import pytest
import synthetic
from matplotlib.figure import Figure
from program import PRL, ROOT

import prl
from plots import report
from prl.report.records import load_records
from prl.study import command_line, reproduce
from prl.study.costs.calibration import StepCosts
from prl.study.machine import software
from prl.study.machine.build import Build, describe_build
from prl.study.planning.profile import load_profile
from prl.study.planning.runner_check import ask_runner
from prl.study.planning.study import study_named
from prl.study.quantities import QUANTITIES
from prl.study.running import expected_digests
from prl.study.running.execution import Execution
from prl.study.running.freshness import read_json

STUDY = study_named("stopwatch")
STORED = ROOT / "results/reference/stopwatch/records"
CELLS = {cell.name.removeprefix("stopwatch."): cell for cell in STUDY.cells}
SEEDS = {"cheetah": "cheetah_seeds-serial", "lander": "other_seeds-lander", "sac": "other_seeds-sac"}
pytestmark = pytest.mark.preloaded("gymnasium")


def planned_runs(study, cores):
    build = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE | {"usable_cores": cores}, ())
    stages = study.stages(load_profile("full"), build, StepCosts())
    return [run for stage in stages for run in stage.runs if run.replicate == 1 and not run.program]


@pytest.mark.parametrize("cores", [1, 2, 6, 12, 16, 64])
def test_the_workers_follow_the_cores_and_all_rows_of_a_training_expect_one_stored_digest(cores):
    runs = [run for run in planned_runs(STUDY, cores) if run.cell.times_whole_runs]
    stored = json.loads(expected_digests.FILE.read_text())["digests"]
    for group, environments in (("cheetah", 64), ("lander", 16), ("sac", 16)):
        rows = [run for run in runs if run.cell.group == group]
        (serial,) = {expected_digests.serial_equivalent(run.arguments) for run in rows}
        assert serial in stored and "--evaluate-every" in serial
        workers = {run.cell.option("collect"): run.cell.workers for run in rows if run.cell.option("collect")}
        assert workers == dict.fromkeys(("threads", "processes", "mpi"), min(max(2, cores), environments))
    for run in runs:
        if run.cell.option("collect") == "mpi" and run.cell.group != "lander":
            assert ask_runner(describe_build(PRL), run.arguments[1:])


@pytest.mark.parametrize(("cores", "most"), [(1, 2), (2, 2), (6, 4), (12, 8), (16, 16), (64, 16)])
def test_long_training_has_two_workers_and_the_most_that_its_sizes_allow(cores, most):
    runs = planned_runs(study_named("long_training"), cores)
    for mode, largest in (("cheetah-all-reduce", most), ("cheetah-asynchronous", min(most, 8))):
        assert {run.cell.workers for run in runs if mode in run.cell.name} == {2, largest}


def test_a_real_run_leaves_out_the_rows_that_the_runner_refuses(monkeypatch, tmp_path):
    study = study_named("long_training")
    cells = [cell for cell in study.cells if re.search("cheetah-(serial|all-reduce)", cell.name)]
    study = replace(study, cells=tuple(replace(cell, worker_counts=(2, 3)) for cell in cells))
    monkeypatch.setattr(command_line, "studies_of_profile", lambda *_: [study])
    words = ["--profile", "full", "--only", "long_training", "--prl", str(PRL), "--output", str(tmp_path)]
    (planned,) = reproduce.load_task(reproduce.parse_arguments(words)).studies
    assert list(planned.refused) == ["long_training.cheetah-all-reduce-3"]


@pytest.mark.parametrize("group", SEEDS)
def test_the_timed_seed_is_the_stored_median_and_is_trained_in_the_same_way(group):
    serial = CELLS[f"{group}-serial"]
    assert serial.target_return == gymnasium.spec(serial.option("env").removeprefix("gym:")).reward_threshold
    records = load_records(STORED)
    by_steps = []
    for run in records.runs[f"stopwatch.{SEEDS[group]}"].values():
        steps = QUANTITIES["steps_to_target"](run, serial.target_return, 5)
        by_steps.append((steps, run["configuration"]["seed"], run["parameters_digest"]))
    _, seed, digest = sorted(by_steps)[len(by_steps) // 2]
    assert int(serial.option("seed")) == seed
    timed = [run for cell, runs in records.runs.items() if f".{group}-" in cell for run in runs.values()]
    assert {run["parameters_digest"] for run in timed} == {digest}
    assert {run["counts"]["rounds"] for run in timed} == {int(CELLS[f"{group}-gpu-{{workers}}"].option("stop-after"))}


def test_stable_baselines_has_the_settings_and_the_stopping_rule_of_the_serial_row():
    pytest.importorskip("stable_baselines3")
    from experiments.subjects import sb3_training

    serial = CELLS["cheetah_seeds-serial"]
    words = shlex.split(CELLS["cheetah_seeds-Stable-Baselines3"].option("command"))
    given = dict(zip(words[2::2], words[3::2], strict=True))
    for name in ("env", "preset", "steps", "stop-at-return", "evaluate-every", "evaluation-episodes"):
        assert given[f"--{name}"] == serial.option(name)
    keywords = sb3_training.BENCHMARK_KEYWORDS | {"n_envs": sb3_training.BENCHMARK_ENVIRONMENTS}
    keywords |= {"normalise_observations": True, "normalise_rewards": True}
    theirs = prl.train(env=given["--env"], preset="sb3-defaults", rounds=1, **keywords)["configuration"]
    ours = ask_runner(describe_build(PRL), [f"--{name}={value}" for name, value in serial.options])["configuration"]
    for key in ("hyperparameters", "environments", "steps_per_round"):
        assert theirs[key] == ours[key]


def stages_of_a_quick_run(monkeypatch, output):
    """The stages in the order in which a quick run would begin them, and its task. Nothing is measured."""
    begun = []
    monkeypatch.setattr(reproduce, "calibrate", lambda *_: reproduce.Costs())
    monkeypatch.setattr(reproduce.EarlierPlan, "replace_by", lambda *_: None)
    monkeypatch.setattr(reproduce, "plan_of", lambda *_: {})
    monkeypatch.setattr(Execution, "run_stages", lambda _, stages, *__: begun.append(stages))
    task = reproduce.load_task(reproduce.parse_arguments(["--profile=quick", f"--prl={PRL}", f"--output={output}"]))
    reproduce.execute(task)
    return begun, task


def test_the_quick_run_measures_the_headline_before_anything_else(monkeypatch, tmp_path):
    (first, _), _ = stages_of_a_quick_run(monkeypatch, tmp_path)
    assert [(stage.study, stage.group) for stage in first] == [("stopwatch", "cheetah")]


def test_without_mujoco_the_quick_run_says_what_to_install_and_plans_the_rest(monkeypatch, tmp_path):
    monkeypatch.setattr(software, "find_spec", lambda package: None if package == "mujoco" else package)
    begun, task = stages_of_a_quick_run(monkeypatch, tmp_path)
    assert {stage.study for stages in begun for stage in stages} == {"ppo", "workers"}
    plan = task.studies[-1].plan(task.build)
    assert "[mujoco]" in printed_by_a_quick_run(tmp_path, monkeypatch, plan | {"runs": []})


def printed_by_a_quick_run(folder, monkeypatch, headline_plan):
    """Redraws a quick run that has no headline, with this plan of the headline's group added to it."""
    monkeypatch.setattr(Figure, "savefig", lambda *_, **__: None)
    with report.unpacked(ROOT / "tests/stored/5e01ed61/quick.tar.xz") as stored:
        records = shutil.copytree(stored, folder / "records", dirs_exist_ok=True)
    plan = read_json(records / "plan.json", "plan")
    plan["runs"] += headline_plan["runs"]
    for part in ("cells", "unavailable"):
        plan[part] |= {name: entry for name, entry in headline_plan[part].items() if ".cheetah-" in name}
    (records / "plan.json").write_text(json.dumps(plan))
    return report.write_report(records, folder).replace(str(folder), "results/quick")


def test_the_quick_run_prints_the_three_tables_and_the_headline(monkeypatch, tmp_path):
    with report.unpacked(STORED) as stored:
        plan = read_json(stored / "plan.json", "plan")
        plan["runs"] = [run for run in plan["runs"] if ".cheetah-" in run["cell"] and run["replicate"] == 1]
        (tmp_path / "records").mkdir()
        for run in plan["runs"]:
            shutil.copy(stored / run["record"], tmp_path / "records")
    printed = printed_by_a_quick_run(tmp_path, monkeypatch, plan)
    lines = printed.splitlines()
    assert max(map(len, lines)) <= 80 and lines[-1].startswith("Passed")
    assert all(word in printed for word in ("Speedup", "Convergence", "Communication", "Amdahl"))
    page = (tmp_path / "report.md").read_text()
    serial = next(run for run in plan["runs"] if run["cell"].endswith("-serial"))
    assert read_json(tmp_path / "records" / serial["record"], "train")["parameters_digest"] in page
