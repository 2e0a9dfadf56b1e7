"""Seconds from launch to exit of a PPO that stops once it holds CartPole-v1's target on a GPU, a seed a launch.

Imports, CUDA's start, compiling and evaluations all count. A seed that misses the target counts with its whole run.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import replace

from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant
from benchmarks.compare.gpu import arithmetic_of, own_entrant, ppo_options
from benchmarks.compare.lines import Line, missing
from benchmarks.compare.reaching import Arrival, arrival_lines
from benchmarks.compare.setting import Setting
from benchmarks.peers.gpu_work import EVALUATIONS_IN_A_ROW, TO_TARGET
from benchmarks.peers.training import EVALUATION_EPISODES, GOALS
from prl.interleave import Row, Sample
from prl.records import held_from

_ENVIRONMENT = TO_TARGET.environment
_TARGET = GOALS[_ENVIRONMENT].mean_return
TITLE = (
    f"On a GPU: PPO from its launch until {_ENVIRONMENT} holds a return of {_TARGET:.0f}, with start-up and compiling"
)
PEERS = ("Rejax",)


class _WholeLaunch(Row):
    def launch(self) -> Sample:
        begin = time.monotonic()
        sample = super().launch()
        return sample | {"wall_seconds": time.monotonic() - begin}


def _outcome(record: Sample) -> Sample:
    steps = record["counts"]["environment_steps"]
    return {"steps": steps, "held": held_from(record, _TARGET, EVALUATIONS_IN_A_ROW, "steps") <= steps}


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    seed = f"--seed {index + 1}"
    evaluation = f"--evaluate-every 1 --evaluation-episodes {EVALUATION_EPISODES} --final-episodes 0"
    options = f"{ppo_options(TO_TARGET)} {evaluation} --stop-at-return {_TARGET} {seed}"
    made = [
        own_entrant(setting, _ENVIRONMENT, "", options, _outcome),
        peer_entrant(setting, _ENVIRONMENT, peer, "", f"gpu-target {seed}"),
    ]
    return [replace(entrant, row=_WholeLaunch(**vars(entrant.row))) for entrant in made]


def _arrivals(taken: Taken) -> list[Arrival]:
    return [Arrival(sample["wall_seconds"], sample["steps"], sample["held"]) for sample in taken.samples]


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    (own,) = of(taken, _ENVIRONMENT, OURS)
    (other,) = of(taken, _ENVIRONMENT, peer)
    if other.failure:
        return [missing(_ENVIRONMENT, peer, other.failure)]
    lines = arrival_lines(_ENVIRONMENT, peer, arithmetic_of(other), _arrivals(own), _arrivals(other))
    return [replace(line, own_variant=arithmetic_of(own)) for line in lines]
