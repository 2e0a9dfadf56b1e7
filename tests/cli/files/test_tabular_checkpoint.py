"""A run on a table that goes on from its checkpoint ends in the bits of one that was never interrupted."""

from __future__ import annotations

import os
import re
import signal
import struct
from pathlib import Path
from typing import Any

import pytest
import checkpoint_file
from program import Program, rank_of, read_json, run

# 10 looks, of which the seventh is the one after which the run is kept.
LOOKS = "--env FrozenLake-v1 --steps 12000 --look-every 1200"
MODEL = "--algorithm q-learning --experience model"


def learn(folder: Path, *options: str) -> dict[str, Any]:
    words = [word for option in options for word in option.split()]
    outcome = run(["train", *words, "--progress", "none", "--record", "record.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")


def what_is_learned(record: dict[str, Any]) -> dict[str, Any]:
    same = {name: record.get(name) for name in ("values_digest", "counts", "error", "disagreement")}
    same["curve"] = [{**point, "seconds": 0} for point in record["curve"]]
    return same


def kept(folder: Path, *options: str) -> tuple[Path, dict[str, Any]]:
    file = folder / "kept.checkpoint"
    learn(folder, *options, f"--checkpoint {file} --steps 8400")
    return file, learn(folder, *options)


@pytest.mark.parametrize(("options", "begun", "resumed"), [
    ("--algorithm q-learning --agents 3 --replay 50 --replay-batch 4 --epsilon linear:0.9:0.1:3000", "", ""),
    ("--algorithm sarsa --preset basic --agents 2 --exploring-starts", "", ""),
    (MODEL, "", ""),
    (f"{MODEL} --agreement partition --batch 400", "--collect processes --workers 3", "--collect threads --workers 3"),
    (f"{MODEL} --agreement experience --batch 400", "--collect threads --workers 2", "--collect processes --workers 2"),
    (f"{MODEL} --agreement experience --batch 400", "--collect mpi --workers 2", "--collect threads --workers 2"),
    (f"{MODEL} --agreement server --workers 3 --local-updates 5", "--collect processes", "--collect mpi"),
    (f"{MODEL} --agreement server --workers 3 --local-updates 5", "--collect mpi", "--collect threads"),
    (f"{MODEL} --agreement gossip --graph random-peer --workers 4", "--collect threads", "--collect mpi"),
    ("--algorithm q-learning --experience pool --agreement gossip --workers 3 --graph random-pairs --local-updates 4",
     "--collect processes", "--collect processes"),
])  # fmt: skip
def test_a_table_that_goes_on_has_the_bits_of_one_that_did_not_stop(
    tmp_path: Path, options: str, begun: str, resumed: str
) -> None:
    file, whole = kept(tmp_path, options, LOOKS, begun)
    again = learn(tmp_path, options, LOOKS, resumed, f"--resume {file}")
    assert what_is_learned(again) == what_is_learned(whole)
    saved = checkpoint_file.read(file).header["measured"]["curve"]
    assert [point["seconds"] for point in again["curve"][:7]] == [point[1] for point in saved]
    assert again["curve"][7]["seconds"] > again["curve"][6]["seconds"]


def test_rows_may_be_divided_anew_and_steps_added(tmp_path: Path) -> None:
    options = f"{MODEL} --agreement partition --batch 400 --env FrozenLake-v1 --look-every 1200"
    file, _ = kept(tmp_path, options, "--steps 12000 --collect processes --workers 3")
    again = learn(tmp_path, options, f"--steps 20000 --collect threads --workers 2 --resume {file}")
    whole = learn(tmp_path, options, "--steps 20000")
    del again["counts"]["received_transitions"], whole["counts"]["received_transitions"]
    assert what_is_learned(again) == what_is_learned(whole)


def test_a_shared_table_goes_on_where_each_worker_was(tmp_path: Path) -> None:
    """One worker alone does the serial steps, whoever may read beside it."""
    alone = f"{MODEL} --agreement shared --collect threads"
    file, whole = kept(tmp_path, alone, LOOKS)
    assert what_is_learned(learn(tmp_path, alone, LOOKS, f"--resume {file}")) == what_is_learned(whole)

    agents = "--algorithm q-learning --collect processes --workers 3 --agents 6 --replay 20 --replay-batch 2"
    file, _ = kept(tmp_path, agents, LOOKS)
    steps = struct.unpack("3Q", checkpoint_file.read(file).items["steps"])
    assert steps[0] == 7 * 400 and sum(steps) <= 12_000
    again = learn(tmp_path, agents, LOOKS, f"--resume {file}")
    assert again["counts"]["environment_steps"] == 12_000
    # Two a step, but for the first of each replay, and what the others did while they were counted.
    assert abs(again["counts"]["updates"] - 2 * 12_000) <= 1000


def test_a_killed_run_names_what_it_goes_on_from(tmp_path: Path) -> None:
    file = tmp_path / "kept.checkpoint"
    keeping = f"--look-every 4000 --checkpoint {file} --checkpoint-every 1 --progress none"
    for mode, name in (("processes", "worker 1 (process {})"), ("mpi", "rank 1")):
        command = f"train {MODEL} --agreement server --workers 2 --collect {mode} --steps 1000000000000 {keeping}"
        program = Program(command.split(), tmp_path)
        workers = program.await_workers(2 if mode == "mpi" else 1)
        program.await_condition(file.exists, "keep its table")
        victim = next(pid for pid in workers if mode == "processes" or rank_of(pid) == 1)
        os.kill(victim, signal.SIGKILL)
        (told,) = program.finish(10.0).own_errors
        assert told.startswith(f"prl: {name.format(victim)} was killed by signal 9 (Killed)")
        steps = int(told.rpartition(f"; --resume {file} continues after ")[2].removesuffix(" steps"))
        options = command.replace("train ", "").replace("1000000000000", str(steps + 8000))
        again = learn(tmp_path, options, f"--resume {file}")
        assert what_is_learned(again) == what_is_learned(learn(tmp_path, options))
        file.unlink()


def refusal(folder: Path, *options: str) -> str:
    outcome = run(["train", *(word for option in options for word in option.split())], folder)
    assert (outcome.status, outcome.errors.count("\n")) == (2, 1), outcome.errors
    return outcome.errors


def test_other_files_are_refused(tmp_path: Path) -> None:
    file, _ = kept(tmp_path, MODEL, LOOKS)
    resuming = f"{LOOKS} --resume {file}"
    assert "its seed is 1, not 2" in refusal(tmp_path, MODEL, resuming, "--seed 2")
    assert 'its gamma is 0.99, not 0.5' in refusal(tmp_path, MODEL, resuming, "--gamma 0.5")
    assert 'its agreement is "none", not "shared --workers 2"' in refusal(
        tmp_path, MODEL, resuming, "--collect threads --workers 2 --agreement shared"
    )
    assert "8400 steps" in refusal(tmp_path, MODEL, resuming, "--steps 8000")
    assert "is of another run" in refusal(tmp_path, f"--algorithm ppo --env CartPole-v1 --resume {file}")
    file.write_bytes(file.read_bytes()[:-1])
    assert "is damaged or cut short" in refusal(tmp_path, MODEL, resuming)
    # On MPI it is said once, before any rank is started.
    assert "is damaged or cut short" in refusal(tmp_path, MODEL, resuming, "--collect mpi --workers 2")


@pytest.mark.parametrize(("options", "named"), [
    ("--checkpoint-every 2", "give --checkpoint"),
    ("--checkpoint kept --checkpoint-every -1", "--checkpoint-every"),
    ("--checkpoint record.json --checkpoint-every 1", "--checkpoint and --record are both"),
    ("--checkpoint kept --checkpoint-every 1 --collect threads --agreement gradients", "give --schedule sync"),
])  # fmt: skip
def test_what_cannot_be_kept_is_refused(tmp_path: Path, options: str, named: str) -> None:
    assert named in refusal(tmp_path, MODEL, options, "--record record.json")


def test_a_table_that_goes_on_with_other_looks_is_kept_again(tmp_path: Path) -> None:
    file, _ = kept(tmp_path, MODEL, LOOKS)
    another = tmp_path / "another.checkpoint"
    learn(tmp_path, MODEL, "--env FrozenLake-v1 --steps 12000 --look-every 1000",
          f"--resume {file} --checkpoint {another} --checkpoint-every 1")  # fmt: skip
    assert another.exists()


@pytest.mark.parametrize("agreement", ["partition", "shared"])
def test_a_checkpoint_that_cannot_be_written_does_not_end_the_run(tmp_path: Path, agreement: str) -> None:
    folder, own = tmp_path / "kept", tmp_path / "own"
    folder.mkdir()
    own.mkdir()
    command = f"train {MODEL} --env RandomMdp-S64-A8 --collect threads --workers 2 --agreement {agreement} --progress none"
    often = f"--steps 100000000000 --look-every 100000 --checkpoint {folder}/file --checkpoint-every 1"
    program = Program([*command.split(), *often.split()], own)
    program.await_condition((folder / "file").exists, "keep a checkpoint")
    folder.rename(tmp_path / "moved")
    program.await_condition(lambda: "warning" in program.errors(), "warn")
    program.process.terminate()
    outcome = program.finish()
    # The folder may go while a checkpoint is written: then it is the renaming that fails.
    assert outcome.status == 1, outcome.errors
    assert re.search(r"prl: cannot (create|rename) \S+/kept/file: No such file or directory;", outcome.errors)
