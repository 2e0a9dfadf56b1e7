"""PPO on Pendulum-v1 with document D4's settings: steps/s of whole rounds, collecting and learning.

A round is 2048 steps of 16 environments, then 10 epochs in minibatches of 64. Both sides have all cores and choose whether to
use one thread or two; the first round and what comes before it are not counted.
"""

from __future__ import annotations

from collections.abc import Sequence
from statistics import fmean

from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, speed_line
from benchmarks.compare.setting import Setting
from prl.interleave import Sample

TITLE = "PPO with document D4's settings, steps/s"
PEERS = ("Stable-Baselines3", "CleanRL", "RLlib", "TorchRL")
_ENVIRONMENT = "Pendulum-v1"


def entrants(setting: Setting, peer: str, _: int) -> list[Entrant]:
    rounds, peer_rounds = 3, 1
    own = f"--preset d4 --steps {rounds * 2048} --warmup-rounds 1"
    two_threads = "--collect threads --workers 2 --agreement all-reduce"
    made = [
        training_entrant(setting, _ENVIRONMENT, "1 thread", f"{own} --envs 16"),
        training_entrant(setting, _ENVIRONMENT, "2 threads", f"{own} --envs 16 {two_threads}"),
    ]
    for threads, variant in ((1, "1 thread"), (2, "2 threads")):
        arguments = f"train --rounds {peer_rounds} --environments 16 --threads {threads}"
        made.append(peer_entrant(setting, _ENVIRONMENT, peer, variant, arguments))
    return made


def rate(sample: Sample) -> float:
    if "round_seconds" in sample:
        seconds = sample["round_seconds"]
        return float(sample["steps_per_round"]) * len(seconds) / sum(seconds)
    round_seconds = fmean(float(counted["total"]) for counted in sample["seconds"]["rounds"])
    return float(sample["configuration"]["steps_per_round"]) / round_seconds


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    return [speed_line(_ENVIRONMENT, peer, of(taken, _ENVIRONMENT, OURS), of(taken, _ENVIRONMENT, peer), rate)]
