"""Free-running learners go on from a checkpoint with what was kept of them, in new episodes."""

from __future__ import annotations

from pathlib import Path

import pytest
import checkpoint_file
from kept_runs import DQN_RULE, ROUNDS, kept_after
from program import counted, train

AVERAGES = ("first moment", "second moment", "mean square", "updates")


def without_episodes(file: Path, *lost: str) -> None:
    """Makes a lock-step run's checkpoint one from which new episodes begin, and what is lost, too."""
    kept = checkpoint_file.read(file)
    del kept.items["environments"]
    for name in ("returns under way", "held back", *lost):
        if name in kept.items:
            kept.items[name] = bytes(len(kept.items[name]))
    checkpoint_file.write(file, kept)


FREE = "--workers 1 --schedule async"


@pytest.mark.parametrize(("rule", "free"), [
    ("--algorithm a2c", "threads --agreement hogwild --averages per-worker"),
    ("--algorithm ppo --epochs 2 --anneal-learning-rate true", "processes --agreement server --server-takes gradients"),
    ("--algorithm vtrace --publish-weights false", "processes"),
    (f"{DQN_RULE} --publish-weights false --replay prioritised", "threads"),
])  # fmt: skip
def test_a_free_running_learner_goes_on_with_what_it_had(tmp_path: Path, rule: str, free: str) -> None:
    """One free-running worker alone, seen by nobody, does what a lock-step run does; both begin new episodes here."""
    # Free actors let go of what they have collected of warm-up rounds when these end.
    options = f"--env CartPole-v1 {rule} {ROUNDS}".replace("--warmup-rounds 5", "--warmup-rounds 0")
    (tmp_path / "lock-step").mkdir()
    lock_step, _ = kept_after(tmp_path / "lock-step", 12, options)
    file, _ = kept_after(tmp_path, 12, options, f"--collect {free} {FREE}")
    free_record = train(tmp_path, options, f"--collect {free} {FREE} --resume {file}")
    without_episodes(lock_step)
    record = train(tmp_path, options, f"--resume {lock_step}")
    assert free_record["parameters_digest"] == record["parameters_digest"]
    assert free_record["counts"] == record["counts"]


@pytest.mark.parametrize(("rule", "free"), [
    ("--algorithm a2c --anneal-learning-rate true", "threads --agreement server"),
    ("--algorithm ppo --epochs 2 --anneal-learning-rate true", "processes --agreement gossip"),
    ("--algorithm ppo --anneal-learning-rate true", "mpi --agreement server"),
    ("--algorithm a2c --anneal-learning-rate true", "mpi --agreement gossip"),
    ("--algorithm a2c --anneal-learning-rate true", "mpi --agreement server --server-takes gradients --server-shards 2"),
])  # fmt: skip
def test_free_learners_with_averages_of_their_own_go_on_without_them(tmp_path: Path, rule: str, free: str) -> None:
    """All else is as it was: parameters, step size, minibatches."""
    options = f"--env CartPole-v1 {rule} {ROUNDS}"
    (tmp_path / "lock-step").mkdir()
    lock_step, _ = kept_after(tmp_path / "lock-step", 12, options)
    file, _ = kept_after(tmp_path, 12, options, f"--collect {free} {FREE}")
    free_record = train(tmp_path, options, f"--collect {free} {FREE} --resume {file}")
    without_episodes(lock_step, *AVERAGES)
    record = train(tmp_path, options, f"--resume {lock_step}")
    assert free_record["parameters_digest"] == record["parameters_digest"]
    learners = 2 if "shards" in free else 1
    assert free_record["counts"] == {**record["counts"], "learners_begun_anew": learners}


@pytest.mark.parametrize("free", [
    "--algorithm a2c --collect processes --agreement server",
    f"{DQN_RULE} --collect threads --agreement gossip",
    "--algorithm a2c --collect mpi --agreement server",
])  # fmt: skip
def test_free_learners_on_their_own_count_on(tmp_path: Path, free: str) -> None:
    options = f"--env CartPole-v1 {free} {ROUNDS} --workers 2 --schedule async"
    file, _ = kept_after(tmp_path, 12, options)
    again = train(tmp_path, options, f"--resume {file}")
    assert again["counts"]["rounds"] == len(again["curve"]) == 15
    assert again["counts"]["environment_steps"] == 15 * 152
    assert again["counts"]["learners_begun_anew"] == 2
    if "gossip" in free:
        sent = [point["weights_bytes_of_all_workers"] for point in again["curve"] if "disagreement" in point]
        assert sent == sorted(sent) and sent[-1] == counted(again, "weights")[0]


@pytest.mark.parametrize("free", ["--algorithm vtrace", "--algorithm a2c --agreement hogwild", DQN_RULE])
def test_free_running_workers_count_on(tmp_path: Path, free: str) -> None:
    options = f"--env CartPole-v1 {free} {ROUNDS} --collect processes --workers 2 --schedule async"
    file, _ = kept_after(tmp_path, 12, options)
    last = tmp_path / "last.checkpoint"
    again = train(tmp_path, options, f"--resume {file} --checkpoint {last} --checkpoint-every 20")
    assert again["counts"]["rounds"] == len(again["curve"]) == 15
    assert again["counts"]["environment_steps"] == 15 * 152
    assert again["faults"]["segments_begun"] >= 20 * 2
    first, then = checkpoint_file.read(file), checkpoint_file.read(last)
    assert first.items.keys() == then.items.keys() and "environments" not in first.items
    name = "shared rounds" if "hogwild" in free else "rounds finished"
    # A round is a segment of each worker; what free workers have done ahead of worker 0's count counts with it.
    ahead = 2 * 8 if "hogwild" in free else 0
    batches_per_round = 1 if "vtrace" in free else 2
    assert 0 <= first.count(name) - 12 * batches_per_round <= ahead
    assert 0 <= then.count(name) - 20 * batches_per_round <= ahead


@pytest.mark.parametrize("free", ["--algorithm vtrace", "--algorithm a2c --agreement hogwild"])
def test_the_step_size_of_free_workers_is_annealed_over_the_whole_run(tmp_path: Path, free: str) -> None:
    """However many they are: what is learned after the checkpoint moves the parameters. Free workers may be 8 rounds ahead of
    it, not 19."""
    options = f"--env CartPole-v1 {free} --anneal-learning-rate true --rounds 40"
    file, learned = kept_after(tmp_path, 21, options, "--collect threads --workers 4 --schedule async")
    kept = checkpoint_file.read(file).items["parameters"]
    assert checkpoint_file.digest_of(kept) != learned["parameters_digest"]


def test_a_checkpoint_has_the_averages_of_every_worker_that_has_its_own(tmp_path: Path) -> None:
    options = f"--env CartPole-v1 --algorithm a2c {ROUNDS} --collect threads --workers 2 --schedule async"
    counts = []
    for sharing in ("shared", "per-worker"):
        file, _ = kept_after(tmp_path, 12, options, f"--agreement hogwild --averages {sharing}")
        counts.append(sum(name.startswith("shared averages") for name in checkpoint_file.read(file).items))
    assert counts[1] == 2 * counts[0] > 0
