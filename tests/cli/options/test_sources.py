"""The sources of an option's value: each is read once, and they override each other in one order."""

import os
import subprocess
import threading

import pytest
from program import PRL, read_json, run

SMALL = ["--env", "CartPole-v1", "--hidden", "8", "--envs", "2", "--steps-per-round", "32", "--progress", "none"]


def configuration_of(folder, *words):
    outcome = run(["train", *words, "--record", "run.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "run.json")["configuration"]


@pytest.mark.parametrize("collect", ["serial", "mpi"])
def test_a_config_may_be_a_pipe(tmp_path, collect):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    writer = threading.Thread(target=pipe.write_text, args=["seed = 7\nrounds = 9\nn_epochs = 3\n"], daemon=True)
    writer.start()
    found = configuration_of(tmp_path, *SMALL, "--config", "pipe", "--steps", "64", "--collect", collect)
    assert (found["seed"], found["steps"], found["hyperparameters"]["epochs"]) == (7, 64, 3)


def test_a_config_may_be_standard_input(tmp_path):
    command = [PRL, "train", *SMALL, "--config", "/dev/stdin", "--record", "run.json"]
    subprocess.run(command, input="seed = 7\nrounds = 1\n", text=True, cwd=tmp_path, check=True, timeout=60)
    assert read_json(tmp_path / "run.json")["configuration"]["seed"] == 7


def test_the_command_overrides_the_file_and_that_the_checkpoint(tmp_path):
    mode = ["--workers", "2", "--evaluation-threads", "2", "--step-cost", "busy:1us"]
    first = configuration_of(tmp_path, *SMALL, *mode, "--rounds", "2", "--checkpoint", "kept")
    (tmp_path / "options.toml").write_text("workers = 1\nevaluation_threads = 3\n")
    found = configuration_of(tmp_path, "--resume", "kept", "--config", "options.toml", "--evaluation-threads", "4")
    assert (found["step_cost"], found["workers"], found["evaluation_threads"]) == (first["step_cost"], 1, 4)


@pytest.mark.parametrize(
    ("words", "mode"),
    [
        (["--hidden", "8"], ("processes", 2)),
        (["--seed", "1", "--preset", "default"], ("processes", 2)),
        (["--collect", "serial"], ("serial", 1)),
    ],
)
def test_a_resumed_run_keeps_its_mode_unless_the_command_names_collect(tmp_path, words, mode):
    configuration_of(
        tmp_path, *SMALL, "--collect", "processes", "--workers", "2", "--rounds", "2", "--checkpoint", "kept"
    )
    found = configuration_of(tmp_path, "--resume", "kept", "--rounds", "4", *words)
    assert (found["collect"], found["workers"]) == mode


def test_a_serial_run_is_resumed_with_threads_by_workers_alone(tmp_path):
    configuration_of(tmp_path, *SMALL, "--rounds", "2", "--checkpoint", "kept")
    found = configuration_of(tmp_path, "--resume", "kept", "--rounds", "4", "--workers", "2")
    assert (found["collect"], found["workers"]) == ("threads", 2)
