"""Actors that an MPI learner starts itself end and warn like the launcher's ranks."""

import os
import signal
from pathlib import Path

import pytest
from program import Program, command_of, read_json, run, skip_unless_it_spawns, train
from workloads import FREE, MPI, odd_env, training_words

SPAWNED = f"{MPI} {FREE} --spawn-actors true"


@pytest.fixture(autouse=True)
def spawning():
    skip_unless_it_spawns()


# After one round the second actor is still starting.
@pytest.mark.parametrize("length", ["--rounds 1", "--rounds 100 --step-cost wait:100us"])
def test_every_environment_is_closed_and_a_warning_is_told_once_and_recorded(tmp_path, length):
    outcome = run(training_words(odd_env("SlowToClose", pay=1e18), SPAWNED, length), tmp_path)
    assert outcome.status == 0, outcome.errors
    events = (tmp_path / "events").read_text().split()
    recorded = " ".join(read_json(tmp_path / "record.json")["warnings"])
    found = {
        "open environments": events.count("made") - events.count("closed"),
        "printed": outcome.errors.count("float32"),
        "recorded": recorded.count("float32"),
    }
    assert found == {"open environments": 0, "printed": 1, "recorded": 1}


def test_only_the_learner_announces_a_resumed_run(tmp_path):
    train(tmp_path, SPAWNED, "--rounds 4 --stop-after 2 --checkpoint kept")
    outcome = run(["train", "--resume", "kept"], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert outcome.errors.count("--save-policy") == 1


def test_a_replacement_has_the_first_options_and_no_actor_makes_an_extra_instance(tmp_path):
    config = tmp_path / "run.toml"
    config.write_text("env_arg = { pay = 2 }")
    made = tmp_path / "made"
    made.touch()
    options = "--workers 1 --envs 1 --rounds 100000 --config run.toml --checkpoint kept --checkpoint-every 20"
    program = Program(training_words(odd_env("logged"), SPAWNED, options), tmp_path)

    def actors():
        return [pid for pid in program.members() if command_of(pid) == "prl-actor"]

    # Open MPI may spawn nothing more if an actor dies inside MPI_Init. A checkpoint shows that it is past that.
    program.await_condition(lambda: actors() and (tmp_path / "kept").exists(), "train with its actor")
    config.write_text("env_arg = { pay = 3 }")
    os.kill(actors()[0], signal.SIGKILL)
    program.await_condition(lambda: made.read_text().count("\n") >= 3, "replace its actor")
    program.interrupt()
    assert program.finish().status == 130
    assert made.read_text().splitlines() == ["0 2", "1 2", "1 2"]


def test_a_failing_constructor_is_the_environments_fault(tmp_path):
    outcome = run(training_words(odd_env("logged", fails_from=1), SPAWNED, "--workers 1"), tmp_path)
    assert outcome.status == 1 and "no licence" in outcome.errors
    assert read_json(tmp_path / "record.json")["environment_failed"]


@pytest.mark.parametrize("workers", [1, 4])
def test_actors_that_delivered_nothing_get_a_warning(tmp_path, workers):
    record = train(tmp_path, SPAWNED, f"--workers {workers} --rounds 1")
    idle = any(worker["collect"] == 0 for worker in record["seconds"]["workers"])
    assert any("no rollout" in warning for warning in record["warnings"]) == idle


def test_spaces_that_do_not_fit_a_command_line_train_with_a_warning(tmp_path):
    outcome = run(training_words(odd_env("ManyBounds"), SPAWNED, "--workers 1 --rounds 1"), tmp_path)
    assert outcome.status == 0, outcome.errors
    assert outcome.errors.count("--spawn-actors") == 1


def test_mpi_runs_without_epoll_with_which_starts_after_a_death_fail_at_random(tmp_path):
    program = Program(training_words(SPAWNED, "--workers 1 --rounds 1000000 --step-cost wait:200us"), tmp_path)
    program.await_condition(lambda: "prl-actor" in map(command_of, program.members()), "start its actor")
    (launcher,) = (pid for pid in program.members() if command_of(pid) == "orted")
    variables = Path(f"/proc/{launcher}/environ").read_bytes().split(b"\0")
    program.interrupt()
    program.finish()
    assert b"EVENT_NOEPOLL=1" in variables
