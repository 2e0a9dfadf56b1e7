"""The rows of the study long_training do the same work, with any number of workers and in Stable-Baselines3."""

import shlex
from dataclasses import replace

import gymnasium
import pytest
from program import PRL

import prl
from prl.study.machine.build import describe_build
from prl.study.planning.runner_check import ask_runner
from prl.study.planning.study import study_named

STUDY = study_named("long_training")
SERIAL = {cell.group: cell for cell in STUDY.cells if cell.name.endswith("-serial")}
pytestmark = pytest.mark.preloaded("gymnasium")


def configuration_of(cell):
    words = [f"--{name}={value}" for name, value in cell.options]
    return ask_runner(describe_build(PRL), words)["configuration"]


@pytest.mark.parametrize("cell", SERIAL.values(), ids=SERIAL)
def test_the_target_is_the_threshold_of_gymnasium(cell):
    assert cell.target_return == gymnasium.spec(cell.option("env").removeprefix("gym:")).reward_threshold


@pytest.mark.parametrize("group", ["cheetah", "lander"])
def test_asynchronous_ppo_has_the_serial_batch_and_as_many_steps_between_evaluations(group):
    (template,) = (cell for cell in STUDY.cells if cell.group == group and "asynchronous" in cell.name)
    serial = configuration_of(SERIAL[group])
    between = serial["steps_per_round"] * int(SERIAL[group].option("evaluate-every"))
    study = replace(STUDY, cells=(replace(template, worker_counts=(2, 4, 8)),))
    for cell in study.cells_on(describe_build(PRL)):
        steps = int(cell.option("steps-per-round"))
        assert steps == cell.workers * serial["steps_per_round"]
        assert int(cell.option("envs")) == cell.workers * serial["environments"]
        assert steps * int(cell.option("evaluate-every")) == between


@pytest.mark.parametrize("group", SERIAL)
def test_stable_baselines_has_the_settings_and_the_stopping_rule_of_the_serial_row(group):
    pytest.importorskip("stable_baselines3")
    from experiments.subjects import sb3_training

    serial = SERIAL[group]
    (command,) = (cell for cell in STUDY.cells if cell.group == group and cell.is_command)
    words = shlex.split(command.option("command"))
    given = dict(zip(words[2::2], words[3::2], strict=True))
    for name in ("stop-at-return", "evaluate-every", "evaluation-episodes"):
        assert given[f"--{name}"] == serial.option(name)
    assert given["--steps"] == serial.option("steps").replace("k", "000")

    algorithm = serial.option("algorithm", "ppo")
    keywords = sb3_training.KEYWORDS[given["--env"]] | {"n_envs": sb3_training.ENVIRONMENTS}
    if algorithm == "ppo":
        keywords |= {"normalise_observations": True, "normalise_rewards": True}
    else:
        keywords["initial_log_std"] = 0  # SAC uses it only with gSDE.
    record = prl.train(env=serial.option("env"), algorithm=algorithm, preset="sb3-defaults", rounds=1, **keywords)
    theirs = record["configuration"]
    ours = configuration_of(serial)
    for key in ("hyperparameters", "environments", "steps_per_round"):
        assert theirs[key] == ours[key]
