"""Counts of small lock-step training runs: what the configuration settles, to the byte, on every machine.

Cells are chosen so that no count depends on the policy's bits: rounds of a fixed number of steps, and an environment
whose episodes have a fixed length (Pendulum-v1) where messages tell of ends. parallel/transport/README.md has their
closed forms; the tests hold records against those, and this holds one commit against another.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from prl.launcher import OUTPUT, BenchmarkError, run_for_document

_TIMEOUT_SECONDS = 120.0
_SMALL = "--envs 8 --hidden 16,16 --progress none --seed 3"
_PPO = f"--algorithm ppo --env Pendulum-v1 --preset d4 --steps-per-round 256 --steps 768 --epochs 1 {_SMALL}"
_A2C = f"--algorithm a2c --env CartPole-v1 --preset tuned --steps-per-round 256 --steps 768 {_SMALL}"
_DQN = (
    "--algorithm dqn --env CartPole-v1 --preset tuned --steps-per-round 256 --steps 768 --learning-starts 0 "
    f"--batch 32 {_SMALL}"
)
_SAC = f"--algorithm sac --env Pendulum-v1 --preset zoo --steps-per-round 256 --steps 768 --batch 32 {_SMALL}"
# So few iterations and trials are always all taken, whatever the processor's rounding.
_TRPO = f"{_PPO.replace('ppo', 'trpo').replace('d4', 'zoo')} --cg-steps 3 --line-search-steps 1"
_PONG = "--env ALE/Pong-v5 --preset atari --envs 2 --steps-per-round 8 --steps 16 --progress none --workers 2"
_TABLE = "--algorithm q-learning --env Taxi-v4 --preset basic --steps 8192 --seed 3 --progress none"
_SPLIT = "--agreement all-reduce --shards 2"

CELLS = {
    "ppo serial": f"{_PPO} --collect serial",
    "ppo threads": f"{_PPO} --collect threads --workers 2",
    "ppo processes": f"{_PPO} --collect processes --workers 2",
    "ppo mpi": f"{_PPO} --collect mpi --workers 2",
    "ppo processes, inference at the learner": f"{_PPO} --collect processes --workers 2 --inference learner",
    "ppo processes, all-reduce": f"{_PPO} --collect processes --workers 2 {_SPLIT}",
    "ppo mpi, all-reduce on a ring": f"{_PPO} --collect mpi --workers 2 {_SPLIT} --all-reduce ring",
    "ppo processes, all-reduce of top-k": f"{_PPO} --collect processes --workers 2 {_SPLIT} --codec top-k:0.01",
    "a2c processes, parameter server": f"{_A2C} --collect processes --workers 2 --agreement server",
    "a2c processes, gossip on a ring": f"{_A2C} --collect processes --workers 2 --agreement gossip --graph ring",
    "vtrace threads": f"{_A2C.replace('a2c', 'vtrace')} --collect threads --workers 2",
    "dqn processes": f"{_DQN} --collect processes --workers 2",
    "sac mpi": f"{_SAC} --collect mpi --workers 2",
    "sac processes, all-reduce": f"{_SAC} --collect processes --workers 2 {_SPLIT}",
    "trpo processes, all-reduce": f"{_TRPO} --collect processes --workers 2 {_SPLIT}",
    "mappo processes": f"{_PPO.replace('ppo --env Pendulum-v1 --preset d4', 'mappo --env simple_spread_v4 --preset tuned')} --collect processes --workers 2",
    "vtrace on Pong, mpi": f"{_PONG} --algorithm vtrace --collect mpi",
    "dqn on Pong, inference at the learner": f"{_PONG} --algorithm dqn --learning-starts 0 --batch 4 --collect processes --inference learner",
    "q-learning threads, partition": f"{_TABLE} --collect threads --workers 2 --agreement partition --experience model",
    "q-learning processes, server": f"{_TABLE} --collect processes --workers 2 --agreement server --experience model",
}


def count_run(prl: Path, cell: str) -> dict[str, int]:
    """Counts of one cell, by name. Raises BenchmarkError."""
    name = f"`prl train` of '{cell}'"
    record = run_for_document(name, [str(prl), "train", *CELLS[cell].split(), "--record", OUTPUT], _TIMEOUT_SECONDS)
    try:
        return counts_of(cell, record)
    except KeyError as error:
        raise BenchmarkError(f"{name} wrote an unexpected record ({error!r})") from error


def counts_of(cell: str, record: dict[str, Any]) -> dict[str, int]:
    """What of a record is a count and not a time."""
    counts = {name: int(value) for name, value in record["counts"].items() if name != "episodes"}
    for purpose, moved in record.get("communication", {}).items():
        counts[f"{purpose} bytes"] = int(moved["bytes"])
        counts[f"{purpose} messages"] = int(moved["messages"])
    if "replay" in record:
        # How many were added depends on when episodes end, and so on the policy's bits.
        counts["replay sampled"] = int(record["replay"]["sampled"])
    return {f"run: {cell}: {name}": value for name, value in counts.items()}


def count_runs(prl: Path) -> dict[str, int]:
    """Of all cells. Raises BenchmarkError."""
    counts: dict[str, int] = {}
    for cell in CELLS:
        counts |= count_run(prl, cell)
    return counts
