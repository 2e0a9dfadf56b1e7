"""DQN's --tau gives a target network that moves, or a warning."""

import pytest
from program import read_json, run, train

DQN = "--algorithm dqn --steps 1024"


def settings_and_warnings(folder, options):
    record = train(folder, DQN, options)
    about_tau = [warning for warning in record["warnings"] if "tau" in warning]
    return record["configuration"]["hyperparameters"], about_tau


def test_a_lone_tau_learns(tmp_path):
    """A random policy earns 22, and one with a frozen target less."""
    options = "--algorithm dqn --env CartPole-v1 --tau 0.005 --steps 16k --final-episodes 20 --record r.json"
    assert run(["train", *options.split()], tmp_path).status == 0
    assert read_json(tmp_path / "r.json")["final_evaluation"]["mean"] > 100


@pytest.mark.parametrize("options", ["", "--preset apex", "--preset stable", "--n-envs 8 --gradient-steps 64"])
def test_a_lone_small_tau_moves_the_target_in_every_update(tmp_path, options):
    implied = train(tmp_path, DQN, options, "--tau 0.005")
    explicit = train(tmp_path, DQN, options, "--tau 0.005 --target-interval 1")
    assert implied["parameters_digest"] == explicit["parameters_digest"]
    (warning,) = set(implied["warnings"]) - set(explicit["warnings"])
    assert "--target-interval 1" in warning


def test_a_config_file_implies_the_interval_too(tmp_path):
    (tmp_path / "c.toml").write_text("tau = 0.01")
    assert settings_and_warnings(tmp_path, "--config c.toml")[0]["target_interval"] == 1


@pytest.mark.parametrize(
    "options",
    [
        "--tau 0.005 --target-interval 100",
        "--tau 0.005 --target_update_interval 1024",
        "--tau 0.005 --preset cleanrl",
        "--tau 0.005 --preset sb3-defaults",
        "--tau 0.005 --preset zoo",
        "--tau 0",
    ],
)
def test_a_chosen_interval_stays_and_a_frozen_target_is_reported(tmp_path, options):
    settings, (warning,) = settings_and_warnings(tmp_path, options)
    assert settings["target_interval"] > 1 and "--target-interval 1" in warning


@pytest.mark.parametrize(
    "options",
    [
        "",
        "--tau 1",
        "--tau 0.1",
        "--tau 0.001 --target-interval 1",
        "--tau 0.5 --preset sb3-defaults",
        "--tau 0.01 --target-interval 50 --steps 10M --stop-after 1",
    ],
)
def test_a_target_that_moves_gets_no_warning(tmp_path, options):
    assert settings_and_warnings(tmp_path, options)[1] == []


def test_the_same_command_resumes_a_run_with_an_implied_interval(tmp_path):
    train(tmp_path, DQN, "--tau 0.005 --checkpoint c --stop-after 2")
    resumed = train(tmp_path, DQN, "--tau 0.005 --resume c")
    assert resumed["parameters_digest"] == train(tmp_path, DQN, "--tau 0.005")["parameters_digest"]
    assert resumed["warnings"] == []
