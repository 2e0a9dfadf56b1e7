"""CleanRL's options do what they do in its scripts."""

import json
import subprocess

import pytest
from program import ROOT, expect_usage_error, read_json, run

from prl.options import name_of

PEERS = ROOT / ".venv-peers"
needs_cleanrl = pytest.mark.skipif(
    not (PEERS / "cleanrl_scripts.stamp").exists(), reason="needs make .venv-peers/cleanrl_scripts.stamp"
)
CARTPOLE = "--env-id CartPole-v1"
# prl's hyperparameters, and the arguments of CleanRL's scripts that must equal them.
OF_PPO = {
    "learning_rate": "learning_rate",
    "anneal_learning_rate": "anneal_lr",
    "gamma": "gamma",
    "gae_lambda": "gae_lambda",
    "clip": "clip_coef",
    "clip_value": "clip_vloss",
    "epochs": "update_epochs",
    "minibatch": "minibatch_size",
    "entropy_coefficient": "ent_coef",
    "max_gradient_norm": "max_grad_norm",
    "normalise_advantages": "norm_adv",
}
OF_DQN = {
    "learning_rate": "learning_rate",
    "batch": "batch_size",
    "replay_capacity": "buffer_size",
    "train_every": "train_frequency",
    "epsilon_start": "start_e",
    "epsilon_end": "end_e",
}


def record_of(folder, options):
    outcome = run(["train", "--preset", "cleanrl", *options.split(), "--record", "r.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "r.json")


def seen_in_cleanrl(folder, script, options):
    observer = [PEERS / "cleanrl/bin/python", ROOT / "tests/support/cleanrl_observer.py"]
    output = subprocess.check_output([*observer, script, *options.split()], cwd=folder, text=True)
    return json.loads(output.splitlines()[-1])


@needs_cleanrl
@pytest.mark.parametrize(
    ("script", "options"),
    [
        ("ppo.py", f"{CARTPOLE} --total-timesteps 1100 --num-envs 16 --num-steps 16 --vf-coef 0.7 --clip-vloss False"),
        (
            "ppo.py",
            f"{CARTPOLE} --total-timesteps 100 --num-steps 25 --num-minibatches=8 --clip-coef=0.1 --anneal-lr "
            "--norm-adv no --update-epochs 2 --clip-vloss 0",
        ),
        ("ppo_continuous_action.py", "--env-id Pendulum-v1 --total-timesteps 128 --num-steps 128 --clip-vloss False"),
    ],
)
def test_ppo_makes_the_updates_of_cleanrl(tmp_path, script, options):
    theirs = seen_in_cleanrl(tmp_path, script, options)
    record = record_of(tmp_path, options)
    ours = record["configuration"]["hyperparameters"]
    assert {name: ours[name] for name in OF_PPO} == {name: theirs["arguments"][OF_PPO[name]] for name in OF_PPO}
    assert record["counts"]["updates"] == theirs["updates"]
    assert ours["value_coefficient"] == pytest.approx(theirs["weight_of_squared_error"], rel=1e-3)


@needs_cleanrl
def test_dqn_makes_the_updates_of_cleanrl(tmp_path):
    options = (
        f"{CARTPOLE} --total-timesteps 600 --learning-starts 200 --train-frequency 4 --target-network-frequency 100 "
        "--start-e 0.9 --end-e 0.2 --batch-size 16"
    )
    theirs = seen_in_cleanrl(tmp_path, "dqn.py", options)
    record = record_of(tmp_path, f"--algorithm dqn {options}")
    ours, arguments = record["configuration"]["hyperparameters"], theirs["arguments"]
    assert {name: ours[name] for name in OF_DQN} == {name: arguments[OF_DQN[name]] for name in OF_DQN}
    assert ours["epsilon_steps"] == arguments["exploration_fraction"] * arguments["total_timesteps"]
    assert ours["epsilon_end"] == theirs["last_epsilon"]
    assert ours["target_interval"] * ours["train_every"] == arguments["target_network_frequency"]
    # CleanRL counts its steps from 0, so it lacks the updates at both ends.
    assert 0 <= record["counts"]["updates"] - theirs["updates"] <= 2


@pytest.mark.parametrize(
    ("options", "setting", "value"),
    [
        ("--num-envs 16 --rounds 1", "minibatch", 512),
        ("--num_steps 64 --rounds 1", "minibatch", 64),
        ("--batch-size 512 --rounds 1", "minibatch", 128),
        ("--vf-coef 0.5 --rounds 1", "value_coefficient", 0.25),
        ("--algorithm dqn --total-timesteps 2000 --learning-starts 1900", "epsilon_steps", 1000),
    ],
)
def test_an_option_has_cleanrls_meaning(tmp_path, options, setting, value):
    record = record_of(tmp_path, f"{CARTPOLE} {options}")
    assert record["configuration"]["hyperparameters"][setting] == value
    assert record["warnings"] == []


def test_total_timesteps_are_rounded_down(tmp_path):
    counts = record_of(tmp_path, f"{CARTPOLE} --num-envs 16 --total-timesteps 4000")["counts"]
    assert (counts["rounds"], counts["updates"]) == (1, 16)


def test_a_config_file_has_the_same_names_and_meanings(tmp_path):
    (tmp_path / "run.toml").write_text("env_id = 'CartPole-v1'\nvf_coef = 0.5\nanneal_lr = false\nnum_minibatches = 2")
    record = record_of(tmp_path, "--config run.toml --rounds 1")
    ours = record["configuration"]["hyperparameters"]
    assert (ours["anneal_learning_rate"], ours["minibatch"]) == (False, 256)
    assert ours["value_coefficient"] == 0.25


def test_prls_own_options_get_no_warning(tmp_path):
    options = "--env CartPole-v1 --envs 8 --steps-per-round 256 --value-coefficient 0.5 --steps 300"
    assert record_of(tmp_path, options)["warnings"] == []


def test_switches_stand_alone_and_save_model_writes_the_policy(tmp_path):
    record = record_of(tmp_path, f"{CARTPOLE} --rounds 1 --no-anneal-lr --no_norm_adv --cuda False --save-model")
    ours = record["configuration"]["hyperparameters"]
    assert not ours["anneal_learning_rate"] and not ours["normalise_advantages"]
    (policy,) = tmp_path.glob("CartPole-v1__*.policy")
    assert run(["evaluate", policy.name, "--episodes", "1"], tmp_path).status == 0


def test_a_resumed_run_takes_its_first_command_again(tmp_path):
    options = f"{CARTPOLE} --num-envs 2 --num-minibatches 2 --vf-coef 0.3 --rounds 2"
    record_of(tmp_path, f"{options} --stop-after 1 --checkpoint kept")
    resumed = record_of(tmp_path, f"{options} --resume kept")
    assert resumed["warnings"] == []
    assert resumed["parameters_digest"] == record_of(tmp_path, options)["parameters_digest"]


@pytest.mark.parametrize(
    "options",
    [
        "--num-minibatches 0",
        "--batch-size 64",
        "--total-timesteps 511",
        "--num-minibatches 513",
        "--num-minibatches 4 --algorithm dqn",
        "--train-frequency 4",
        "--train-frequency 0 --algorithm dqn",
        "--train-frequency 4 --train-freq 2 --algorithm dqn",
    ],
)
def test_a_bad_value_is_refused_by_its_name(tmp_path, options):
    words = f"train {CARTPOLE} --preset cleanrl {options}".split()
    expect_usage_error(run(words, tmp_path), options.split()[0])


def test_python_knows_the_spellings():
    assert [name_of(word) for word in ("--env-id", "--clip-coef=0.1")] == ["--env", "--clip"]


def test_an_lstm_warns_of_more_minibatches_than_rollouts(tmp_path):
    options = f"{CARTPOLE} --num-minibatches 8 --recurrent lstm --num-steps 8 --rounds 1"
    (warning,) = record_of(tmp_path, options)["warnings"]
    assert "--num-envs 8" in warning
    record = record_of(tmp_path, f"{options} --num-envs 8")
    assert (record["counts"]["updates"], record["warnings"]) == (32, [])


@pytest.mark.parametrize("option", ["--target-kl None", "--target-kl 0.1 --target_kl=None"])
def test_only_ppo_may_have_no_kl_limit(tmp_path, option):
    assert record_of(tmp_path, f"{CARTPOLE} {option} --rounds 1")["warnings"] == []
    expect_usage_error(run(f"train --algorithm trpo {option}".split(), tmp_path), "--target-kl")


@pytest.mark.parametrize("option", ["--no-anneal-lr=True", "--no-anneal-lr False"])
def test_a_negated_switch_takes_no_value(tmp_path, option):
    expect_usage_error(run(["train", *option.split()], tmp_path), "no value")
