"""Stable-Baselines3's option names and the zoo's files give the configuration of prl's own options."""

import json

import pytest
from program import expect_usage_error, read_json, run

from prl.options import SB3_NAMES, name_of

CARTPOLE = "--env CartPole-v1"
DQN = f"--algorithm dqn {CARTPOLE} --preset sb3-defaults"
SAC = "--algorithm sac --preset sb3-defaults"


def profile(folder, options):
    outcome = run(["profile", *options.split()], folder)
    assert outcome.status == 0, outcome.errors
    return {**json.loads(outcome.output), "errors": outcome.errors}


def settings(folder, options):
    return {**profile(folder, options)["configuration"], "preset": ""}


@pytest.mark.parametrize(
    ("theirs", "ours"),
    [
        ("--n_envs 4 --n_steps 32 --batch_size 16", "--envs 4 --steps-per-round 128 --minibatch 16"),
        ("--preset sb3-defaults --n-envs 4", "--preset sb3-defaults --envs 4 --steps-per-round 8192"),
        ("--ent_coef 0.5 --total_timesteps 1e4", "--entropy-coefficient 0.5 --steps 10000"),
        (f"{DQN} --n_steps 3 --batch_size 8", f"{DQN} --n-step 3 --batch 8"),
        (
            f"{DQN} --n_envs 2 --train_freq 8 --gradient_steps 2 --target_update_interval 800",
            f"{DQN} --envs 2 --steps-per-round 16 --train-every 8 --target-interval 100",
        ),
        (f"{DQN} --exploration_fraction 0.25 --steps 4000", f"{DQN} --epsilon-steps 1000 --steps 4000"),
        (f"{SAC} --n_envs 4 --ent_coef auto_0.5", f"{SAC} --envs 4 --updates-per-step 0.25 --temperature 0.5"),
        (
            f"{SAC} --train_freq 8 --gradient_steps -1 --ent_coef 0.5",
            f"{SAC} --steps-per-round 8 --temperature 0.5 --learn-temperature false",
        ),
    ],
)
def test_an_option_means_what_it_does_there(tmp_path, theirs, ours):
    assert settings(tmp_path, theirs) == settings(tmp_path, ours)


def test_the_program_and_the_package_know_the_same_names(tmp_path):
    for ours, theirs in SB3_NAMES.items():
        own = name_of(f"--{ours}")
        assert name_of(f"--{theirs}") == own
        expect_usage_error(run(["train", f"--{theirs}=?"], tmp_path), own)


def test_of_two_options_for_one_setting_prls_own_counts_and_says_so(tmp_path):
    (tmp_path / "c.toml").write_text("n_steps = 4\nn_epochs = 3")
    found = profile(tmp_path, "--config c.toml --steps-per-round 256")
    assert (found["configuration"]["steps_per_round"], found["configuration"]["hyperparameters"]["epochs"]) == (256, 3)
    assert any("--n-steps" in warning for warning in found["warnings"])


ZOO = """
base: &base
  n_envs: 2
  n_timesteps: !!float 1e3
  n_steps: 32
  learning_rate: lin_1e-3
CartPole-v0:
  <<: *base
  n_epochs: 3
  normalize: "{'norm_reward': False}"
  frame_stack: 4
  policy_kwargs: "dict(net_arch=dict(pi=[8, 8], vf=[8, 8]), activation_fn=nn.ReLU, trap=open('ran', 'w'))"
"""


def test_a_zoo_file_is_read_without_running_it_and_other_options_override_it(tmp_path):
    (tmp_path / "ppo.yml").write_text(ZOO)
    (tmp_path / "c.toml").write_text('epochs = 5\nenv = "CartPole-v1"')
    own = f"{CARTPOLE} --preset sb3-defaults --envs 2 --steps 1000 --steps-per-round 64 --learning-rate 0.001"
    own += " --anneal-learning-rate true --normalise-observations true --hidden 8,8 --activation relu"
    outcome = run(["train", *CARTPOLE.split(), "--zoo", "ppo.yml", "--record", "r.json"], tmp_path)
    assert outcome.status == 0 and not (tmp_path / "ran").exists()
    assert "frame_stack" in outcome.errors and "trap" in outcome.errors
    assert {**read_json(tmp_path / "r.json")["configuration"], "preset": ""} == settings(tmp_path, f"{own} --epochs 3")
    assert settings(tmp_path, "--zoo=ppo.yml --config c.toml") == settings(tmp_path, f"{own} --epochs 5")


@pytest.mark.parametrize(
    ("options", "content", "named"),
    [
        ("--train_freq 4", "", "--train-freq"),
        ("--algorithm a2c --batch_size 4", "", "--batch-size"),
        ("--ent_coef auto", "", "--ent-coef"),
        ("--n_envs 100000 --n_steps 100000", "", "--n-steps"),
        (f"{DQN} --train_freq 8 --gradient_steps 3", "", "--gradient-steps"),
        ("--stop-at-return 5", "", "--evaluate-every"),
        ("--zoo missing.yml", "", "missing.yml"),
        ("--zoo f", "Other-v1: {gamma: 0.9}", "Pendulum-v1"),
        ("--zoo f", "default: !!python/object/apply:os.system ['touch ran']", "YAML"),
        ("--zoo f", "default: {policy_kwargs: 'dict('}", "policy_kwargs"),
        ("--config f", "zoo = 'ppo.yml'", "command line"),
    ],
)
def test_bad_input_is_named(tmp_path, options, content, named):
    (tmp_path / "f").write_text(content)
    outcome = run(["train", *options.split()], tmp_path)
    assert outcome.status == 2 and named in outcome.own_errors[-1] and not (tmp_path / "ran").exists()
