"""The task that a file of the RL Zoo describes is the one that is trained, evaluated and resumed."""

from collections import OrderedDict

import gymnasium
import numpy as np
import pytest
import yaml
from paying_envs import Paying
from program import ROOT, expect_usage_error, read_json, run

from prl.env_host.wrappers import wrapped
from prl.options import typed
from prl.trainers import snippets
from prl.zoo import expanded

ENVS = f"py:{ROOT}/tests/support/paying_envs.py"
SMALL = "n_timesteps: 128, n_steps: 64, n_epochs: 1"


def trained(folder, options):
    outcome = run(["train", *options.split(), "--record", "r.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "r.json")


def save_agent(folder, arguments, settings):
    (folder / "args.yml").write_text(yaml.dump(OrderedDict(arguments)))
    (folder / "config.yml").write_text(yaml.dump(OrderedDict(settings)))


def test_arguments_and_wrappers_reach_the_training_its_evaluation_and_its_resumption(tmp_path):
    entry = "env_kwargs: {length: 50}, env_wrapper: paying_envs.Scaled, frame_stack: 3"
    (tmp_path / "ppo.yml").write_text(f"default: {{{SMALL}, {entry}}}")
    command = f"--zoo ppo.yml --env {ENVS}:Paying --final-episodes 1"
    whole = trained(tmp_path, f"{command} --save-policy p --checkpoint c")
    assert whole["final_evaluation"]["mean"] == 100
    task = f"--env {ENVS}:Paying --env-arg length=50 --env-arg prl.frame_stack=3"
    task += " --env-arg prl.env_wrapper=paying_envs.Scaled"
    assert run(f"evaluate p {task} --episodes 1 --record e.json".split(), tmp_path).status == 0
    assert read_json(tmp_path / "e.json")["mean"] == 100
    for again in (command, task):
        assert trained(tmp_path, f"{again} --resume c --steps 192")["final_evaluation"]["mean"] == 100
    imports, made = snippets.factory(whole["configuration"])
    names = {}
    exec("\n".join([*imports, f"env = {made}"]), names)
    assert names["env"].reset()[0].shape == (3,)
    assert names["env"].step(0)[1] == 2


def test_frames_are_stacked_oldest_first_with_zeros_before_the_episode():
    env = wrapped(Paying(), [{"paying_envs.Scaled": {"factor": 3}}, "paying_envs.Scaled"], 3)
    env.reset()
    observation, reward, *_ = env.step(0)
    assert (observation.tolist(), reward) == ([0, 1, 2], 6)
    assert observation in env.observation_space
    assert env.reset()[0].tolist() == [0, 0, 1]


@pytest.mark.parametrize(("image", "stack"), [((8, 8, 3), (8, 8, 6)), ((3, 8, 8), (6, 8, 8))])
def test_images_are_stacked_along_their_channels(image, stack):
    env = Paying()
    env.observation_space = gymnasium.spaces.Box(0, 255, image, np.uint8)
    assert wrapped(env, frame_stack=2).observation_space == gymnasium.spaces.Box(0, 255, stack, np.uint8)


@pytest.mark.parametrize(
    ("factory", "wrapper", "named"),
    [("Paying", "builtins.print", "gymnasium.Wrapper"), ("scaled", "paying_envs.Scaled", "prl.env_wrapper=None")],
)
def test_a_wrapper_that_is_none_or_is_applied_already_is_refused(tmp_path, factory, wrapper, named):
    (tmp_path / "ppo.yml").write_text(f"default: {{env_wrapper: {wrapper}}}")
    outcome = run(["train", "--zoo", "ppo.yml", "--env", f"{ENVS}:{factory}"], tmp_path)
    assert outcome.status == 2
    assert named in outcome.own_errors[-1]


def test_a_built_in_task_with_arguments_becomes_gymnasiums_and_other_sources_override_them(tmp_path):
    (tmp_path / "ppo.yml").write_text("Pendulum-v1: {env_kwargs: {g: 5, a: 1, b: 1}}")
    (tmp_path / "c.toml").write_text("env_arg = {a = 2}")
    words = expanded(f"--zoo {tmp_path}/ppo.yml --config {tmp_path}/c.toml --env-arg=b=2".split())
    assert typed(words)["--env"] == "gym:Pendulum-v1"
    assert [word for word in words if "=" in word] == ["g=5", "--env-arg=b=2"]


@pytest.mark.parametrize("file", ["config.yml", "args.yml"])
def test_a_saved_agent_gives_its_task_and_length(tmp_path, file):
    arguments = {"algo": "a2c", "env": "FrozenLake-v1", "env_kwargs": {"is_slippery": False}, "n_timesteps": 40}
    save_agent(tmp_path, arguments | {"seed": 7, "tensorboard_log": ""}, {"n_timesteps": 2e4})
    found = trained(tmp_path, f"--zoo {file}")["configuration"]
    assert (found["algorithm"], found["environment"]) == ("a2c", "gym:FrozenLake-v1")
    assert (found["environment_arguments"], found["steps"], found["seed"]) == (["is_slippery=false"], 40, 7)


def test_an_old_agent_counts_its_rounds_in_episodes(tmp_path):
    settings = {"n_timesteps": 600.0, "train_freq": -1, "n_episodes_rollout": 1, "gradient_steps": -1}
    save_agent(tmp_path, {"algo": "sac", "env": "Pendulum-v1", "n_timesteps": -1}, settings)
    found = typed(expanded(["--zoo", str(tmp_path / "config.yml")]))
    assert (found["--train-freq"], found["--steps"]) == ("200", "600")
    save_agent(tmp_path, {"algo": "sac", "env": "Hopper-v5"}, settings)
    expect_usage_error(run(["train", "--zoo", "config.yml"], tmp_path), "episode")
