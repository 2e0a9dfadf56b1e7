"""A worker that dies is reported by name within seconds, and nothing of the run stays behind."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest
from program import LONG_WAIT, SHORTER_WAIT, SMALL, Program, open_mpi_version, rank_of, read_json, train

FORKED = [
    "--workers 3",
    "--workers 3 --inference learner",
    "--workers 3 --schedule pipelined",
    "--workers 4 --agreement all-reduce",
    "--workers 4 --agreement server",
    "--workers 4 --agreement gossip",
]
FREE = [
    "--workers 4 --schedule async",
    "--workers 4 --agreement hogwild --schedule async",
    "--workers 4 --agreement gossip --schedule async",
]
RANKED = ["--workers 3", "--workers 3 --inference learner", "--workers 2 --agreement all-reduce"]
# Where ranks serve parameters, the first server is the victim.
SERVED = "--workers 1 --agreement server --schedule async"


def start(folder: Path, mode: str, wait: list[str] = SHORTER_WAIT) -> Program:
    arguments = ["train", *SMALL, *wait, "--steps", "2560", "--collect", *mode.split()]
    return Program([*arguments, "--record", "record.json"], folder)


def workers_of(mode: str) -> int:
    words = mode.split()
    return int(words[words.index("--workers") + 1])


def killed_rank_lines(ending: str = "") -> tuple[str, ...]:
    """MPICH's launcher may list the ranks that it has killed itself beside the victim."""
    names = ["rank 1"] if open_mpi_version() else ["rank 1", "a rank"]
    return tuple(f"prl: {name} was killed by signal 9 (Killed){ending}" for name in names)


def expect_name_of_killed(program: Program, mode: str) -> None:
    workers = program.await_workers(workers_of(mode) - 1)
    # Forked in order, so the last is the worker with the highest number.
    victim, name = workers[-1], workers_of(mode) - 1
    os.kill(victim, signal.SIGKILL)
    outcome = program.finish(10.0)
    assert outcome.status == 1
    assert outcome.errors.startswith(f"prl: worker {name} (process {victim}) was killed by signal 9 (Killed)")
    assert outcome.errors.count("\n") == 1
    assert f"worker {name}" in read_json(program.folder / "record.json")["error"]


@pytest.mark.parametrize("mode", FORKED)
def test_a_killed_process_is_named(tmp_path: Path, mode: str) -> None:
    # Worker 0's own part of the round would take minutes, too.
    expect_name_of_killed(start(tmp_path, f"processes {mode}", LONG_WAIT), mode)


@pytest.mark.parametrize("mode", FORKED[:3])
def test_a_process_killed_while_the_learner_learns_is_named_too(tmp_path: Path, mode: str) -> None:
    """Collecting takes milliseconds of a round here, learning a second."""
    learning = "--epochs 20 --minibatch 64 --steps-per-round 2048 --steps 2048000 --progress none".split()
    program = Program(["train", *learning, "--collect", "processes", *mode.split(), "--record", "record.json"], tmp_path)
    expect_name_of_killed(program, mode)


@pytest.mark.parametrize("mode", ["--workers 2", "--workers 2 --agreement all-reduce"])
def test_the_rounds_before_a_death_are_saved(tmp_path: Path, mode: str) -> None:
    options = f"--collect processes {mode} --rounds 4"
    words = f"{options} --cost-rounds 3 --checkpoint kept --save-policy policy"
    program = Program(["train", *SMALL, *LONG_WAIT, *words.split()], tmp_path)
    os.kill(program.await_workers(1)[-1], signal.SIGKILL)
    assert "--resume kept continues after round 2" in program.finish().errors
    train(tmp_path, options, "--stop-after 2 --save-policy sound")
    assert (tmp_path / "policy").read_bytes() == (tmp_path / "sound").read_bytes()
    resumed = train(tmp_path, options, "--resume kept")
    # The dead worker's part of the optimiser is lost with it.
    assert (resumed["parameters_digest"] == train(tmp_path, options)["parameters_digest"]) == ("all-reduce" not in mode)


@pytest.mark.parametrize("rounds", ["--rounds 2", "--rounds 6 --stop-after 2"])
def test_a_process_killed_after_the_last_round_is_not_missed(tmp_path: Path, rounds: str) -> None:
    arguments = f"train --collect processes --workers 3 {rounds} --checkpoint kept --checkpoint-every 2 --final-episodes 50000"
    program = Program([*arguments.split(), *SMALL, "--record", "record.json"], tmp_path)
    program.await_condition((tmp_path / "kept").exists, "finish the last round")
    # The evaluation can end sooner than await_workers() returns, so the learner is held while its worker is found.
    program.process.send_signal(signal.SIGSTOP)
    os.kill(max(program.workers()), signal.SIGKILL)
    program.process.send_signal(signal.SIGCONT)
    assert program.finish().status == 0
    assert len(read_json(tmp_path / "record.json")["final_evaluation"]["returns"]) == 50000


@pytest.mark.parametrize("mode", [*RANKED, "--workers 2 --schedule async", SERVED])
def test_a_killed_rank_is_named(tmp_path: Path, mode: str) -> None:
    program = start(tmp_path, f"mpi {mode}")
    ranks = program.await_workers(workers_of(mode) + ("async" in mode))
    victim = next(pid for pid in ranks if rank_of(pid) == 1)
    os.kill(victim, signal.SIGKILL)
    outcome = program.finish(10.0)
    assert outcome.status == 128 + signal.SIGKILL
    assert "\n".join(outcome.own_errors) in killed_rank_lines()
    # mpirun ends the others by SIGTERM. A learner that waits for nobody has the time to keep its whole rounds.
    record = tmp_path / "record.json"
    assert not record.exists() or ("async" in mode and read_json(record)["interrupted"])


@pytest.mark.parametrize("mode", RANKED)
def test_the_death_of_a_rank_names_the_checkpoint(tmp_path: Path, mode: str) -> None:
    file = tmp_path / "kept.checkpoint"
    arguments = ["train", *SMALL, *SHORTER_WAIT, "--cost-rounds", "3", "--steps", "2560", "--collect", "mpi"]
    program = Program([*arguments, *mode.split(), "--checkpoint", str(file), "--checkpoint-every", "1"], tmp_path)
    ranks = program.await_workers(workers_of(mode))
    program.await_condition(lambda: file.exists() and b'"reached":"round 2"' in file.read_bytes(), "keep two rounds")
    os.kill(next(pid for pid in ranks if rank_of(pid) == 1), signal.SIGKILL)
    outcome = program.finish(10.0)
    assert outcome.status == 128 + signal.SIGKILL
    assert outcome.errors.endswith(killed_rank_lines(f"; --resume {file} continues after round 2\n"))


@pytest.mark.parametrize("mode", [*FORKED, *FREE])
def test_workers_die_with_their_parent(tmp_path: Path, mode: str) -> None:
    program = start(tmp_path, f"processes {mode}")
    program.await_workers(workers_of(mode) - 1)
    os.kill(program.process.pid, signal.SIGKILL)
    program.process.wait()
    program.await_end_of_members(10.0)
    assert program.left_files() == []


def test_ranks_die_with_their_launcher(tmp_path: Path) -> None:
    """mpirun ends them, and has a second for it: Open MPI's own files may stay. See docs/training.md."""
    program = start(tmp_path, "mpi --workers 2")
    program.await_workers(2)
    os.kill(program.process.pid, signal.SIGKILL)
    program.process.wait()
    program.await_end_of_members(10.0)
    assert list(tmp_path.rglob("*.part")) == []
    for file in program.left_files():
        file.unlink()
