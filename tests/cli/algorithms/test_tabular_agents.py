"""Agents of Q-learning and SARSA with a table in each worker, behind a parameter server or with gossip."""

import os
import signal
from array import array

import checkpoint_file
import pytest
from program import Program, read_json
from record_schema import faults_of
from tabular_runs import learn, what_is_learned

PLACES = ("threads", "processes", "mpi")
AGREEMENTS = ("server", "gossip")
TASK = "--env RandomMdp-S16-A4 --gamma 0.8 --epsilon constant:0.5 --step-size power:0.7"
REPLAY = "--algorithm q-learning --replay 20 --replay-batch 3"


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("schedule", ["sync", "async"])
@pytest.mark.parametrize("agreement", AGREEMENTS)
def test_q_learning_approaches_the_optimum(tmp_path, agreement, schedule, place):
    mode = f"--collect {place} --workers 2 --agreement {agreement} --schedule {schedule} --local-updates 200"
    record = learn(tmp_path, "--algorithm q-learning --steps 600000", TASK, mode)
    assert record["error"] < 0.05 * record["optimum"]["largest_value"]
    assert record["counts"]["updates"] == record["counts"]["environment_steps"] == 600_000
    assert record["counts"]["merges"] == (1500 if schedule == "sync" else 3000)
    assert faults_of(record, "tabular") == []


@pytest.mark.parametrize("algorithm", ["--algorithm sarsa", REPLAY])
@pytest.mark.parametrize(
    "mode",
    [
        "threads --agreement server",
        "processes --agreement server --schedule async",
        "threads --agreement gossip --schedule async",
        "mpi --agreement server --schedule async",
    ],
)
def test_one_worker_equals_the_serial_run(tmp_path, algorithm, mode):
    options = f"{algorithm} {TASK} --preset basic --agents 3 --steps 1000"
    serial = learn(tmp_path, options)
    alone = learn(tmp_path, options, f"--collect {mode}")
    assert alone["counts"]["updates"] == serial["counts"]["updates"]
    # Only the serial run bootstraps from the earlier updates of the same replay batch.
    assert (alone["values_digest"] == serial["values_digest"]) == (algorithm != REPLAY)


@pytest.mark.parametrize(("algorithm", "updates"), [("--algorithm sarsa", 1400), (REPLAY, 3 * (1400 - 6 * 2))])
@pytest.mark.parametrize("agreement", AGREEMENTS)
def test_a_synchronous_run_resumes_bitwise_in_any_place(tmp_path, agreement, algorithm, updates):
    options = f"{algorithm} {TASK} --agreement {agreement} --workers 2 --agents 6 --local-updates 7 --look-every 140"
    whole = learn(tmp_path, options, "--collect threads --steps 1400")
    learn(tmp_path, options, "--collect processes --steps 280 --checkpoint first")
    learn(tmp_path, options, "--collect mpi --steps 700 --resume first --checkpoint second")
    resumed = learn(tmp_path, options, "--collect threads --steps 1400 --resume second")
    assert what_is_learned(resumed) == what_is_learned(whole)
    assert whole["counts"]["updates"] == updates


def test_the_workers_divide_the_serial_runs_agents(tmp_path):
    """Agents that act at random visit the same pairs, whatever their tables hold."""
    options = "--algorithm sarsa --preset basic --epsilon constant:1 --agents 4 --steps 2000"
    learn(tmp_path, options, "--checkpoint serial")
    learn(tmp_path, options, "--collect mpi --workers 2 --checkpoint divided")
    expected = array("I", checkpoint_file.read(tmp_path / "serial").items["visits"])
    items = checkpoint_file.read(tmp_path / "divided").items
    visits = [array("I", items[f"worker {worker}, visits"]) for worker in (0, 1)]
    assert [sum(pair) for pair in zip(*visits, strict=True)] == list(expected)


@pytest.mark.parametrize("agreement", AGREEMENTS)
def test_an_asynchronous_worker_that_dies_is_replaced(tmp_path, agreement):
    command = f"train --algorithm sarsa --collect processes --workers 3 --agreement {agreement} --schedule async"
    command += " --agents 6 --step-cost wait:20ms --steps 300 --progress none --record record.json"
    program = Program(command.split(), tmp_path)
    os.kill(program.await_workers(2)[0], signal.SIGKILL)
    assert program.finish().status == 0
    record = read_json(tmp_path / "record.json")
    assert record["faults"] == {"ended": 1, "replaced": 1}
    assert record["counts"]["environment_steps"] == 300
