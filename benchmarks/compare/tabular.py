"""Q-learning and SARSA beside bettermdptools, on the same Python environment."""

from __future__ import annotations

from dataclasses import replace

from benchmarks.compare import fastest
from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import Entrant, peer_entrant
from benchmarks.compare.setting import Setting
from prl.modes import TABULAR

TITLE = "Q-learning and SARSA on Gymnasium's Taxi: steps/s"
PEERS = ("bettermdptools",)

_ENVIRONMENT = "Taxi-v4"
# The peer has these schedules too, and knows no action masks.
_OPTIONS = "--epsilon constant:0.1 --step-size constant:0.5 --action-masks false --final-episodes 0 --warmup-rounds 32"
_MODES = {1: ("serial", ""), 2: ("2 threads", "--collect threads --workers 2")}

judge = fastest.judge


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    pinned = []
    for algorithm in TABULAR:
        title = f"{algorithm}, gym:{_ENVIRONMENT}"
        theirs = peer_entrant(setting, title, peer, "", f"{algorithm} --environment {_ENVIRONMENT} --rounds 1")
        for cores, (variant, mode) in _MODES.items():
            if cores > setting.usable_cores:
                continue
            options = f"--algorithm {algorithm} {_OPTIONS} --steps 32768 {mode}"
            ours = fastest.rate_entrant(setting, f"gym:{_ENVIRONMENT}", variant, options)
            ours = replace(ours, work=title, row=replace(ours.row, name=f"{ours.row.name}, {algorithm}"))
            pinned += [on_cores(ours, cores), on_cores(theirs, cores)]
    return pinned
