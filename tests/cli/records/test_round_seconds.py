"""What belongs to the seconds of a round, and what does not."""

from __future__ import annotations

from pathlib import Path

import pytest
from program import train


@pytest.mark.parametrize(
    "mode",
    ["processes --workers 2 --agreement hogwild", "threads --workers 2 --agreement server", "mpi --workers 2 --agreement gossip"],
)
def test_a_worker_that_learns_freely_does_so_within_its_rounds(tmp_path: Path, mode: str) -> None:
    options = "--algorithm a2c --env CartPole-v1 --schedule async --rounds 1000"
    rounds = train(tmp_path, options, f"--collect {mode}")["seconds"]["rounds"]
    assert min(one["collect"] for one in rounds) >= 0
    assert max(one["learn"] for one in rounds) > 0


@pytest.mark.parametrize(
    "mode",
    ["processes --agreement all-reduce", "threads --agreement server", "mpi --agreement all-reduce", "mpi --agreement gossip"],
)
def test_no_step_is_taken_while_worker_0_evaluates(tmp_path: Path, mode: str) -> None:
    """A round after an evaluation takes as long as the others, 128 steps of 0.8 ms by worker 1, and not next to nothing."""
    waits = "--workers 2 --step-cost wait:100us --slow-worker 1:8"
    evaluations = "--rounds 3 --evaluate-every 1 --evaluation-episodes 8000"
    record = train(tmp_path, waits, evaluations, f"--collect {mode}")
    assert min(one["total"] for one in record["seconds"]["rounds"]) > 0.05


STEPS_PER_SECOND = 2 * 1000  # of two workers whose steps wait for 1 ms each
WAITS = "--algorithm a2c --env CartPole-v1 --preset tuned --envs 4 --workers 2 --step-cost wait:1ms --rounds 10"


@pytest.mark.parametrize("mode", ["threads", "processes", "mpi"])
def test_actors_that_run_freely_do_not_act_while_the_learner_evaluates(tmp_path: Path, mode: str) -> None:
    evaluations = "--evaluate-every 1 --evaluation-episodes 2000 --queue-depth 8"
    record = train(tmp_path, WAITS, f"--schedule async --collect {mode}", evaluations)
    assert record["steps_per_second"] < 1.05 * STEPS_PER_SECOND


@pytest.mark.parametrize("collect", ["threads", "processes", "mpi"])
def test_a_run_does_not_wait_for_segments_that_nobody_learns_from(tmp_path: Path, collect: str) -> None:
    """Worker 1 takes 16 s for one, worker 0 makes the few that are needed in less than a second."""
    waits = "--algorithm a2c --schedule async --workers 2 --rounds 2 --step-cost wait:1ms --slow-worker 1:128"
    seconds = train(tmp_path, waits, f"--collect {collect}")["seconds"]
    assert seconds["total"] - sum(one["total"] for one in seconds["rounds"]) < 8


@pytest.mark.parametrize(
    "mode",
    ["threads --schedule pipelined", "processes --agreement all-reduce", "threads --agreement server", "processes --schedule async"],
)
def test_no_step_is_taken_while_a_checkpoint_is_written(tmp_path: Path, mode: str) -> None:
    """One of a replay of 400,000 transitions takes longer than a round."""
    replay = "--algorithm dqn --replay-capacity 400000 --checkpoint kept --checkpoint-every 1"
    record = train(tmp_path, WAITS.replace("--algorithm a2c", ""), replay, f"--collect {mode}")
    assert record["steps_per_second"] < 1.05 * STEPS_PER_SECOND
