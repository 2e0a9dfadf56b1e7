"""Stable-Baselines3's option names and the zoo's files give the configuration of prl's own options."""

import json
from collections import OrderedDict

import pytest
import yaml
from program import PRL, digest, expect_usage_error, read_json, run

import prl
from prl.errors import Error
from prl.options import SB3_NAMES, name_of, typed
from prl.zoo import expanded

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


@pytest.mark.parametrize(
    ("options", "setting", "value"),
    [
        (f"{DQN} --total_timesteps 50000", "epsilon_steps", 5000),
        (f"{DQN} --total_timesteps 50000 --epsilon-steps 7", "epsilon_steps", 7),
        (f"{SAC} --env HalfCheetah-v5 --target_entropy -3", "target_entropy", -0.5),
        (f"{SAC} --env HalfCheetah-v5 --target-entropy -3", "target_entropy", -3),
        (f"{SAC} --target_update_interval 1 --sde_sample_freq -1", "sde_interval", 0),
        ("--algorithm RecurrentPPO", "minibatch", 128),
    ],
)
def test_a_setting_comes_to_its_value(tmp_path, options, setting, value):
    assert settings(tmp_path, options)["hyperparameters"][setting] == value


@pytest.mark.parametrize("options", ["--algorithm sac --updates-per-step 0.02", "--algorithm dqn", "--algorithm trpo"])
def test_an_annealed_rate_is_halved_in_the_second_of_two_rounds(tmp_path, options):
    def digests(*rates):
        return {digest(tmp_path, options, f"--learning-rate {rate}") for rate in rates}

    if "trpo" in options:
        # It learns in every round, so only the first round has a twin with a constant rate.
        assert len(digests("0.01 --rounds 1", "0.01 --rounds 1 --anneal-learning-rate true")) == 1
        assert len(digests("0.01 --rounds 2", "0.01 --rounds 2 --anneal-learning-rate true")) == 2
        return
    options += " --rounds 2 --learning-starts 300"
    assert (
        len(digests("0.0078125", "0.015625 --anneal-learning-rate true")) == 1 < len(digests("0.0078125", "0.015625"))
    )


def test_a_keyword_without_a_setting_passes_only_if_it_changes_nothing_that_is_learned(tmp_path):
    (tmp_path / "c.toml").write_text("stats_window_size = 7\nverbose = 1")
    assert settings(tmp_path, "--config c.toml --clip_range_vf None --use_expln False") == settings(tmp_path, "")
    (tmp_path / "c.toml").write_text("clip_obs = 5")
    expect_usage_error(run(["train", "--config", "c.toml"], tmp_path), "--clip-obs")
    expect_usage_error(run(["train", "--target_kl", "1e-6"], tmp_path), "--target-kl")
    expect_usage_error(run(["train", "--n_critics", "3"], tmp_path), "--n-critics")


def test_clip_range_vf_holds_the_values_back(tmp_path):
    free, wide, narrow = (digest(tmp_path, f"--epochs 4 --clip_range_vf {value}") for value in ("None", "1e9", "0.01"))
    assert narrow not in (free, wide)
    assert narrow == digest(tmp_path, "--epochs 4 --clip_range_vf 0.01 --clip-value true")


def test_a_keyword_that_differs_from_a_resumed_checkpoint_is_refused(tmp_path):
    digest(tmp_path, "--vf_coef 0.5 --checkpoint c")
    expect_usage_error(run(["train", "--resume", "c", "--vf_coef", "0.25"], tmp_path), "--vf-coef")


def test_python_takes_their_values(monkeypatch):
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    theirs = {"policy_kwargs": {"net_arch": [16]}, "learning_rate": lambda left: 0.5 * left}
    found = prl.train(policy="MlpPolicy", total_timesteps=1e2, n_steps=50, batch_size=50, **theirs)["configuration"]
    own = found["hyperparameters"]
    assert (found["steps"], own["hidden"], own["learning_rate"], own["anneal_learning_rate"]) == (100, [16], 0.5, True)
    with pytest.raises(Error, match="dropout"):
        prl.train(policy_kwargs={"dropout": 0.5})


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
  monitor_kwargs: "dict(trap=open('ran', 'w'))"
  policy_kwargs: "dict(net_arch=dict(pi=[8, 8], vf=[8, 8]), activation_fn=nn.ReLU)"
"""


def test_a_zoo_file_is_read_without_running_it_and_other_options_override_it(tmp_path):
    (tmp_path / "ppo.yml").write_text(ZOO)
    (tmp_path / "c.toml").write_text('epochs = 5\nenv = "CartPole-v1"')
    own = f"{CARTPOLE} --preset sb3-defaults --envs 2 --steps 1000 --steps-per-round 64 --learning-rate 0.001"
    own += " --anneal-learning-rate true --normalise-observations true --hidden 8,8 --activation relu"
    outcome = run(["train", *CARTPOLE.split(), "--zoo", "ppo.yml", "--record", "r.json"], tmp_path)
    assert outcome.status == 0 and not (tmp_path / "ran").exists()
    assert {**read_json(tmp_path / "r.json")["configuration"], "preset": ""} == settings(tmp_path, f"{own} --epochs 3")
    assert settings(tmp_path, "--zoo=ppo.yml --config c.toml") == settings(tmp_path, f"{own} --epochs 5")


def zoo_options(path, content, *words):
    path.write_text(content)
    return typed(expanded(["--zoo", str(path), *words]))


@pytest.mark.parametrize(
    ("name", "entry", "expected"),
    [
        ("SAC.yml", "{learning_rate: lin_7.3e-4}", {"--algorithm": "sac", "--anneal-learning-rate": "true"}),
        ("my-dqn.yaml", "{}", {"--algorithm": "dqn"}),
        ("mine.yml", "{n_epochs: 2}", {"--algorithm": "ppo"}),
        ("ppo_lstm.yml", "{policy: MlpPolicy}", {"--algorithm": "ppo", "--policy": "MlpLstmPolicy"}),
        (
            "ppo_lstm.yml",
            "{policy_kwargs: {lstm_hidden_size: 32, net_arch: [8]}}",
            {"--hidden": "32", "--policy-hidden": "8", "--value-hidden": "8"},
        ),
        ("sac.yml", "{target_entropy: -2}", {"--total-target-entropy": "-2"}),
        ("ppo.yml", "{policy_kwargs: 'dict(net_arch=[dict(pi=[9, 8], vf=[9, 8])])'}", {"--hidden": "9,8"}),
    ],
)
def test_a_zoo_file_gives_its_algorithm(tmp_path, capsys, name, entry, expected):
    assert expected.items() <= zoo_options(tmp_path / name, f"default: {entry}").items()
    assert ("warning" in capsys.readouterr().err) == (name == "mine.yml")


@pytest.mark.parametrize(("name", "entry"), [("tqc.yml", "{}"), ("td3.yml", "{}"), ("mine.yml", "{buffer_size: 9}")])
def test_a_zoo_file_of_another_algorithm_is_refused(tmp_path, name, entry):
    with pytest.raises(Error, match="--algorithm"):
        zoo_options(tmp_path / name, f"default: {entry}")
    assert zoo_options(tmp_path / name, f"default: {entry}", "--algorithm", "sac")["--algorithm"] == "sac"


def test_a_constant_overrides_a_schedule_and_games_get_the_atari_entry(tmp_path):
    file, content = tmp_path / "ppo.yml", "default: {gamma: 0.5}\natari: {gamma: 0.25, learning_rate: lin_1e-3}"
    found = zoo_options(file, content, "--env", "gym:SpaceInvadersNoFrameskip-v4", "--learning_rate", "3e-4")
    assert found["--gamma"] == "0.25" and "--anneal-learning-rate" not in found
    file.write_text("atari: {learning_rate: 0.001}")
    own = settings(tmp_path, "--env ALE/Pong-v5 --zoo ppo.yml")["hyperparameters"]
    assert (own["anneal_learning_rate"], own["anneal_clip"], own["epochs"], own["hidden"]) == (False, False, 10, [512])


def test_the_files_that_the_zoo_saves_with_an_agent_are_read(tmp_path):
    (tmp_path / "args.yml").write_text(yaml.dump(OrderedDict(algo="sac", env="Pendulum-v1")))
    found = zoo_options(tmp_path / "config.yml", yaml.dump(OrderedDict(n_timesteps=5e3, train_freq=(8, "step"))))
    assert (found["--algorithm"], found["--steps"], found["--train-freq"]) == ("sac", "5000", "8")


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
        ("--zoo f", "default: {policy_kwargs: \"dict(trap=open('ran', 'w'))\"}", "trap"),
        ("--zoo f", "default: {callback: my.Curriculum}", "callback"),
        ("--zoo f", "default: {normalize: {gamma: 0.5}}", "gamma"),
        ("--zoo f", "n_timesteps: 100", "--env"),
        ("--policy CnnPolicy", "", "MlpPolicy"),
        ("--config config.yml", "", "--zoo"),
        ("--config f", "zoo = 'ppo.yml'", "command line"),
    ],
)
def test_bad_input_is_named(tmp_path, options, content, named):
    (tmp_path / "f").write_text(content)
    outcome = run(["train", *options.split()], tmp_path)
    assert outcome.status == 2 and named in outcome.own_errors[-1] and not (tmp_path / "ran").exists()
