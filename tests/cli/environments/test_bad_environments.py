"""A bad environment ends the run with its cause named and finished work saved. `run` fails if a process is left."""

import os
import signal

import numpy as np
import pytest
from program import PRL, Program, expect_usage_error, read_json, run, skip_unless_it_spawns, train
from workloads import (
    ASYNCHRONOUS,
    FREE,
    MPI,
    OTHERS,
    PROCESSES,
    SYNCHRONOUS,
    THREADS,
    read_policy,
    training_words,
    user_env,
)

import prl

REFUSED = {
    "--env py:user_envs.py:needs_package": "no_such_simulator",
    "--env py:user_envs.py:Ragged": "Sequence",
    "--env py:user_envs.py:Talker": "Text",
    "--env py:user_envs.py:vector": "num_envs",
    "--env py:user_envs.py:Nothing": "Nothing",
    "--env py:user_envs.py": "CALLABLE",
    "--env py:missing.py:Env": "no file",
    "--env gym:LunarLandr-v3": "LunarLander",
    "--env py:user_envs.py:Noise --env-arg colour=red": "colour",
    "--env py:user_envs.py:Noise --env-arg length": "KEY=VALUE",
    "--env py:user_envs.py:Noise --env-timeout -1": "--env-timeout",
    "--env py:user_envs.py:Noise --algorithm reinforce": "--max-episode-steps",
    "--env py:user_envs.py:Noise --collect gpu": "CUDA kernel",
    f"--env py:user_envs.py:Noise {THREADS} --balance speed": "cannot be saved",
    "--env py:user_envs.py:Echo --algorithm dqn": "MultiDiscrete",
    "--env Hopper-v5 --collect gpu": "CUDA kernel",
    "--env Hopper-v5 --env-arg frame_skip=1": "gym:Hopper-v5",
    "--env CartPole-v1 --max-episode-steps 5": "gym:CartPole-v1",
}
CAUSES = {
    "exception": ["RuntimeError: the reactor overheated", 'user_envs.py", line'],
    "shape": ["(1,)", "(2,)"],
    "nan": ["observation", "NaN"],
    "reward": ["reward", "infinite"],
    "old": ["4 values", "truncated"],
    "crash": ["signal 9"],
    "hang": ["--env-timeout", 'user_envs.py", line'],
}


def failed_run(folder, *options):
    outcome = run(training_words(*options), folder)
    assert outcome.status == 1, outcome.errors
    record = read_json(folder / "record.json")
    assert record["environment_failed"] and record["interrupted"]
    return outcome.errors, record


@pytest.mark.parametrize("options", REFUSED)
@pytest.mark.preloaded("gymnasium")
def test_what_cannot_work_is_refused_before_training(tmp_path, options):
    user_env(tmp_path, "Noise")
    expect_usage_error(run(training_words(options), tmp_path), REFUSED[options])
    assert not (tmp_path / "record.json").exists()


@pytest.fixture(scope="module")
def two_rounds(tmp_path_factory):
    """The parameters after the rounds that end before Faulty's step 75."""
    folder = tmp_path_factory.mktemp("sound")
    train(folder, user_env(folder, "Noise"), "--preset d4 --rounds 2 --shards 2 --save-policy run.policy")
    return read_policy(folder / "run.policy")[1]


@pytest.mark.parametrize("fault", CAUSES)
def test_each_fault_is_named(tmp_path, two_rounds, fault):
    options = PROCESSES, "--preset d4 --shards 2 --env-timeout 2 --checkpoint kept --checkpoint-every 1"
    # Two hanging interpreters may write their stacks into each other.
    who = "first" if fault == "hang" else "all"
    errors, _ = failed_run(tmp_path, user_env(tmp_path, "Faulty", fault=fault, who=who), *options)
    assert all(part in errors for part in [*CAUSES[fault], "--resume kept"]), errors
    assert np.array_equal(read_policy(tmp_path / "run.policy")[1], two_rounds)


@pytest.mark.parametrize("mode", [*SYNCHRONOUS, *OTHERS, *ASYNCHRONOUS, f"{MPI} {FREE} --spawn-actors true"])
def test_one_failing_environment_ends_every_mode_in_order(tmp_path, two_rounds, mode):
    skip_unless_it_spawns(mode)
    who = "other" if mode.startswith((PROCESSES, MPI)) and "--spawn-actors" not in mode else "first"
    environment = user_env(tmp_path, "Faulty", fault="exception", who=who, at=715 if FREE in mode else 75)
    exact = "--preset d4 --shards 2" if mode in SYNCHRONOUS else ""
    errors, record = failed_run(tmp_path, environment, mode, "--rounds 100000", exact)
    assert "the reactor overheated" in errors
    assert record["counts"]["rounds"] >= 2
    assert np.array_equal(read_policy(tmp_path / "run.policy")[1], two_rounds) == (mode in SYNCHRONOUS)


@pytest.mark.parametrize("evaluation", ["--evaluate-every 1", "--final-episodes 1"])
@pytest.mark.preloaded("gymnasium")
def test_a_failure_in_an_evaluation_keeps_the_policy(tmp_path, evaluation):
    environment = user_env(tmp_path, "Faulty", fault="nan", length=100)
    errors, _ = failed_run(tmp_path, environment, MPI, "--agreement all-reduce --rounds 2", evaluation)
    outcome = run(["evaluate", "run.policy", *environment.split()], tmp_path)
    assert outcome.status == 1 and "NaN" in errors and "NaN" in outcome.errors


@pytest.mark.parametrize(("name", "cause"), [("OldReset", "(observation, info)"), ("same_object", "same object")])
@pytest.mark.preloaded("gymnasium")
def test_a_failure_before_the_first_round_replaces_no_policy(tmp_path, name, cause):
    (tmp_path / "run.policy").write_text("earlier work")
    assert cause in failed_run(tmp_path, user_env(tmp_path, name), THREADS, "--instances-per-process 4")[0]
    assert (tmp_path / "run.policy").read_text() == "earlier work"


@pytest.mark.parametrize("mode", [*ASYNCHRONOUS[:3], ASYNCHRONOUS[-1], f"--algorithm dqn {PROCESSES} {FREE}"])
def test_asynchronous_modes_replace_a_crashed_interpreter(tmp_path, mode):
    environment = user_env(tmp_path, "Faulty", fault="crash", who="first")
    # A checkpoint waits for every worker, so the others cannot finish the run while one restarts.
    record = train(tmp_path, mode, environment, "--rounds 40 --checkpoint kept --checkpoint-every 5")
    assert [record["faults"][count] for count in ("ended", "replaced", "segments_lost")] == [1, 1, 1]
    assert {point["training_return"] for point in record["curve"]} == {70}


def test_an_interpreter_that_always_crashes_ends_the_run(tmp_path):
    assert "signal 9" in failed_run(tmp_path, user_env(tmp_path, "Faulty", fault="crash", at=1), THREADS, FREE)[0]


@pytest.mark.parametrize(("number", "status"), [(signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)])
def test_a_hanging_interpreter_and_its_children_end_with_prl(tmp_path, number, status):
    program = Program(training_words(user_env(tmp_path, "Faulty", fault="hang"), PROCESSES), tmp_path)
    program.await_condition((tmp_path / "hanging").exists, "hang")
    os.kill(program.process.pid, number)
    assert program.finish().status == status
    assert (tmp_path / "run.policy").exists() == (number == signal.SIGINT)


@pytest.mark.parametrize("mode", ["", PROCESSES])
@pytest.mark.preloaded("gymnasium")
def test_a_fault_without_a_traceback_is_reported_once(tmp_path, mode):
    words = training_words(user_env(tmp_path, "Faulty", fault="nan", who="all"), mode, "--rounds 5 --progress plain")
    outcome = run(words, tmp_path)
    assert outcome.status == 1 and outcome.errors.count("NaN") == 1
    assert "NaN" in read_json(tmp_path / "record.json")["error"]


def test_python_raises_such_a_fault_once(tmp_path, monkeypatch):
    user_env(tmp_path, "Faulty")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    with pytest.raises(prl.Error) as raised:
        prl.train(env="py:user_envs.py:Faulty", env_arg={"fault": "nan", "who": "all"}, envs=2, hidden=[8], rounds=1)
    assert str(raised.value).count("NaN") == 1
