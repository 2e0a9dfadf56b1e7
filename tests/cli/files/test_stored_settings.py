"""A run goes on with its stored settings, although an earlier release derived them from its command in another way."""

import pytest
from program import ROOT, expect_usage_error, read_json, run

RELEASED = ROOT / "tests/stored"
SMALL = "--hidden 8 --progress none --steps 64"
SAC = f"--algorithm sac {SMALL} --n_envs 1 --train_freq 8 --gradient_steps 8 --learning_starts 0 --batch_size 4"


def record_of(folder, options):
    outcome = run(["train", *options.split(), "--record", "r.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "r.json")


def notes_in(record):
    return [warning for warning in record["warnings"] if "a new run" in warning and "stored" in warning]


def assert_goes_on_as_stored(folder, applied, command):
    """`applied` has the options that took effect when an earlier release ran `command`. The job restarts twice."""
    whole = record_of(folder, applied)
    record_of(folder, f"{applied} --checkpoint c --stop-after 1")
    record_of(folder, f"{command} --resume c --checkpoint c --stop-after 2")
    resumed = record_of(folder, f"{command} --resume c")
    assert resumed["parameters_digest"] == whole["parameters_digest"]
    assert notes_in(resumed)


@pytest.mark.parametrize(
    ("applied", "left_out"),
    [
        (f"{SAC} --tau 0.01", "--target_update_interval 2"),
        (SAC, "--target_update_interval 2"),
        (f"{SAC} --tau 1", "--target_update_interval 1000"),
    ],
)
def test_an_option_that_was_left_out_stays_out(tmp_path, applied, left_out):
    assert_goes_on_as_stored(tmp_path, applied, f"{applied} {left_out}")


def test_a_run_of_today_resumes_without_that_warning(tmp_path):
    command = f"{SAC} --tau 0.01 --target_update_interval 2"
    record_of(tmp_path, f"{command} --checkpoint c --stop-after 1")
    resumed = record_of(tmp_path, f"{command} --resume c")
    assert resumed["parameters_digest"] == record_of(tmp_path, command)["parameters_digest"]
    assert notes_in(resumed) == []
    expect_usage_error(run(["train", *command.split(), "--resume", "c", "--gamma", "0.5"], tmp_path), "gamma")


def test_dqn_of_a_release_without_tau_goes_on_with_copies(tmp_path):
    checkpoint = RELEASED / "74091d9e/dqn.checkpoint"
    copied = record_of(tmp_path, f"--resume {checkpoint} --steps 3000")
    first = record_of(tmp_path, f"--resume {checkpoint} --steps 3000 --tau 0.005 --checkpoint c --stop-after 40")
    second = record_of(tmp_path, "--resume c --steps 3000 --tau 0.005")
    assert second["parameters_digest"] == copied["parameters_digest"]
    assert second["configuration"]["hyperparameters"]["tau"] == 1
    assert notes_in(first) and notes_in(second) and not notes_in(copied)


def test_a_lone_tau_keeps_the_interval_that_its_release_gave_it(tmp_path):
    resumed = record_of(tmp_path, f"--resume {RELEASED}/fdc62739/lone-tau.checkpoint --tau 0.005")
    assert resumed["configuration"]["hyperparameters"]["target_interval"] == 100
    assert notes_in(resumed)
