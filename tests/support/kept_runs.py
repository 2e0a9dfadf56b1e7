"""Runs that write one checkpoint, and what of a run has to be the same when another goes on from there."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import checkpoint_file
from program import train

# 5 warm-up and 15 counted rounds of 19 steps of 8 environments: episodes go on over many rounds and end in some.
ROUNDS = "--steps-per-round 152 --rounds 15 --warmup-rounds 5 --evaluate-every 4 --evaluation-episodes 3 --final-episodes 3"
ALL_ROUNDS = 20

DQN_RULE = "--algorithm dqn --learning-starts 400 --target-interval 7 --epsilon-steps 2000 --n-step 3"


def what_is_learned(record: dict[str, Any]) -> dict[str, Any]:
    """All that a run promises bit by bit."""
    same = {name: record[name] for name in ("parameters_digest", "counts", "staleness")}
    same["curve"] = [{**point, "seconds": 0, "busiest_worker_steps": 0} for point in record["curve"]]
    same["evaluation"] = record.get("final_evaluation")
    same["replay"] = {name: record.get("replay", {}).get(name) for name in ("added", "sampled", "size")}
    first = record.get("first_episode_above")
    same["first_episode_above"] = first and first["steps"]
    return same


def kept_after(folder: Path, rounds: int, *options: str) -> tuple[Path, dict[str, Any]]:
    """The checkpoint of a run after that many rounds, warm-up included, and what the whole run learns."""
    file = folder / "kept.checkpoint"
    whole = train(folder, *options)
    counted = rounds - whole["configuration"]["warmup_rounds"]
    train(folder, *options, f"--checkpoint {file} --stop-after {counted}")
    # A run evaluates where it stops, which the whole one may not.
    if "evaluation_return" not in whole["curve"][counted - 1]:
        kept = checkpoint_file.read(file)
        kept.header["measured"]["curve"][-1][5:7] = None, None
        checkpoint_file.write(file, kept)
    return file, what_is_learned(whole)
