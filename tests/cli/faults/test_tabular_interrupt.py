"""How runs on a table end early: after Ctrl-C with what was learned, after the death of a worker in one line."""

from __future__ import annotations

import os
import signal
import time
from pathlib import Path

import pytest
from program import Program, read_json
from record_schema import faults_of

QUIET = ["--progress", "none"]


@pytest.mark.parametrize("team", ["--collect serial", "--collect threads --workers 2", "--collect processes --workers 3"])
def test_an_interrupt_keeps_what_was_learned(tmp_path: Path, team: str) -> None:
    command = f"train --algorithm q-learning {team} --step-cost wait:20ms --steps 1000000 --look-every 100 --record record.json"
    program = Program([*command.split(), *QUIET], tmp_path)
    program.await_workers(2 if "processes" in team else 0)
    program.interrupt()
    outcome = program.finish()
    assert outcome.status == 130, outcome.errors
    record = read_json(tmp_path / "record.json")
    assert record["interrupted"]
    assert 0 < record["counts"]["environment_steps"] < 1_000_000
    assert faults_of(record, "tabular") == []


# However seldom the table is looked at.
@pytest.mark.parametrize(
    ("mode", "ranks", "status"),
    [
        ("threads --agreement gossip", 0, 130),
        ("mpi --agreement gossip", 2, 130),
        ("mpi --agreement server --schedule async", 3, 130),
    ],
)
def test_an_interrupt_is_heard_between_looks(tmp_path: Path, mode: str, ranks: int, status: int) -> None:
    command = f"train --algorithm q-learning --experience model --env Taxi-v4 --workers 2 --collect {mode}"
    more = "--steps 1000000000000 --look-every 1000000000000 --record record.json"
    program = Program([*command.split(), *more.split(), *QUIET], tmp_path)
    program.await_workers(ranks)
    program.await_work(0.2)  # far more than the first merge takes
    program.interrupt()
    outcome = program.finish()
    assert (outcome.status, outcome.own_errors) == (status, [])
    record = read_json(tmp_path / "record.json")
    assert record["interrupted"]
    assert record["counts"]["merges"] > 0


def test_no_step_is_free_after_an_interrupt(tmp_path: Path) -> None:
    command = "train --algorithm q-learning --env Taxi-v4 --step-cost wait:20ms --steps 100000"
    program = Program([*command.split(), "--record", "record.json", *QUIET], tmp_path)
    program.await_workers(0)
    program.await_rest()
    time.sleep(1.0)
    program.interrupt()
    assert program.finish().status == 130
    record = read_json(tmp_path / "record.json")
    assert 0 < record["counts"]["environment_steps"] <= record["seconds"]["learn"] / 0.02 + 1


@pytest.mark.parametrize("agreement", ["partition", "server", "gossip"])
def test_a_worker_that_is_killed_ends_the_run_in_one_line(tmp_path: Path, agreement: str) -> None:
    command = "train --algorithm q-learning --collect processes --workers 3 --experience model --env Taxi-v4"
    more = f"--agreement {agreement} --steps 1000000000 --record record.json"
    program = Program([*command.split(), *more.split(), *QUIET], tmp_path)
    victim = program.await_workers(2)[0]
    os.kill(victim, signal.SIGKILL)
    outcome = program.finish(10.0)
    assert outcome.status == 1
    assert f"(process {victim}) was killed by signal 9" in outcome.errors
    assert len(outcome.own_errors) == 1
    assert not (tmp_path / "record.json").exists()
