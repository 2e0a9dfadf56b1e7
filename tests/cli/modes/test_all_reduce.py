"""Ranks that add gradients up in another order end with parameters within rounding, and with the same ones every time;
those that do it in shared memory keep the order."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest
from program import digest, run, serial_digest, train

ONE_UPDATE = "--env CartPole-v1 --envs 12 --steps-per-round 768 --steps 768 --epochs 1 --minibatch 768"


def parameters(folder: Path, *options: str) -> np.ndarray:
    policy = folder / "policy.bin"
    train(folder, ONE_UPDATE, f"--collect mpi --agreement all-reduce --save-policy {policy}", *options)
    header, _, data = policy.read_bytes().partition(b"\n")
    assert header.startswith(b"{")
    return np.frombuffer(data, dtype="<f4").astype(np.float64)


@pytest.mark.parametrize("workers", (3, 4))
@pytest.mark.parametrize("kind", ("ring", "halving-doubling", "library"))
def test_parameters_agree_within_rounding_and_repeat(tmp_path: Path, kind: str, workers: int) -> None:
    direct = parameters(tmp_path, f"--workers {workers}")
    other = parameters(tmp_path, f"--workers {workers} --all-reduce {kind}")
    assert np.linalg.norm(other - direct) < 1e-5 * np.linalg.norm(direct)
    if kind != "library":  # which chooses its order by itself
        assert (other != direct).any()
    again = parameters(tmp_path, f"--workers {workers} --all-reduce {kind}")
    assert (again == other).all()


@pytest.mark.parametrize("workers", (1, 2, 3))
def test_ranks_that_share_memory_have_the_bits_of_those_that_send_messages(tmp_path: Path, workers: int) -> None:
    direct = parameters(tmp_path, f"--workers {workers}")
    shared = parameters(tmp_path, f"--workers {workers} --all-reduce shared-memory")
    assert (shared == direct).all()


@pytest.mark.parametrize(
    ("work", "mode"),
    [
        ("--env Pendulum-v1 --normalise-observations true --normalise-rewards true", "processes"),
        ("--env CartPole-v1", "mpi"),
        ("--algorithm dqn", "processes"),
        ("--algorithm sac", "processes"),
        ("--algorithm trpo", "processes"),
    ],
)
def test_one_barrier_has_the_serial_bits_and_its_checkpoint_resumes_in_any_mode(tmp_path, work, mode):
    work += " --envs 8 --rounds 4"
    expected = serial_digest(tmp_path, work, "--shards 4")
    three_barriers = "--collect processes --workers 4 --agreement all-reduce --all-reduce shared-memory"
    one_barrier = f"--collect {mode} --workers 4 --agreement all-reduce --all-reduce one-barrier"
    for name, first, second in (("a", one_barrier, three_barriers), ("b", three_barriers, one_barrier)):
        train(tmp_path, work, first, f"--checkpoint {name} --stop-after 2")
        assert digest(tmp_path, work, second, f"--resume {name}") == expected


@pytest.mark.parametrize("collect", ("processes", "mpi"))
@pytest.mark.parametrize(("hidden", "gradients_read"), [("16,16", 3), ("128,128", 2 * 3 / 4)])
def test_auto_takes_one_barrier_only_for_small_networks(tmp_path, collect, hidden, gradients_read):
    mode = f"--collect {collect} --workers 4 --agreement all-reduce --all-reduce auto"
    record = train(tmp_path, mode, f"--hidden {hidden} --rounds 1")
    counts = record["counts"]
    expected = gradients_read * 4 * counts["parameters"] * counts["updates"]
    assert record["communication"]["gradients"]["bytes"] == pytest.approx(expected, rel=0.01)


@pytest.mark.parametrize(
    "mode",
    [
        "threads --all-reduce one-barrier",
        "processes --all-reduce ring",
        "processes --all-reduce one-barrier --codec int8",
    ],
)
def test_a_way_that_the_mode_lacks_is_refused(tmp_path, mode):
    outcome = run(["train", *f"--workers 2 --agreement all-reduce --collect {mode}".split()], tmp_path)
    assert outcome.status == 2
    assert "--all-reduce" in outcome.errors
