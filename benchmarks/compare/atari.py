"""Pong: stepping beside ale-py's vector environment, and PPO's speed and memory beside Stable-Baselines3's."""

from __future__ import annotations

import statistics
import sys
from collections.abc import Sequence
from dataclasses import replace

from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, fastest, speed_line
from benchmarks.compare.ppo import rate
from benchmarks.compare.setting import Setting
from benchmarks.compare.simulators import stepping_entrant, stepping_rate
from prl.launcher import OUTPUT
from prl.measuring.estimates import speedup
from prl.report.numbers import size

TITLE = "Pong, 8 environments: steps/s of stepping alone and of PPO with preset atari, and PPO's peak memory"
PEERS = ("ale-py", "Stable-Baselines3")

_PONG = "ALE/Pong-v5"


def _with_memory(entrant: Entrant) -> Entrant:
    command = [sys.executable, "-m", "benchmarks.compare.peak_memory", OUTPUT, *entrant.row.command]
    return replace(entrant, row=replace(entrant.row, command=command, warm=False))


def _stepping(setting: Setting, peer: str, cores: int) -> list[Entrant]:
    name = f"step/{_PONG}/environments:8/workers:{cores}/sync:256"
    arguments = f"step --environment {_PONG} --environments 8 --threads {cores}"
    own = stepping_entrant(setting, _PONG, f"{cores} worker(s)", name, False)
    return [on_cores(one, cores) for one in (own, peer_entrant(setting, _PONG, peer, f"{cores} thread(s)", arguments))]


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    cores = min(2, setting.usable_cores)
    if peer == "ale-py":
        return [one for count in range(1, cores + 1) for one in _stepping(setting, peer, count)]
    rounds = 1 if setting.quick else 2
    mode = f"--collect threads --workers {cores} --learner-threads {cores}"
    own = f"--preset atari --warmup-rounds 1 --rounds {rounds} {mode}"
    other = f"atari --environment {_PONG} --environments 8 --rounds {rounds} --threads {cores}"
    made = [
        training_entrant(setting, _PONG, f"{cores} threads that collect and learn", own),
        peer_entrant(setting, _PONG, peer, "DummyVecEnv", other),
        peer_entrant(setting, _PONG, peer, "SubprocVecEnv", f"{other} --form subprocesses"),
    ]
    return [_with_memory(on_cores(one, cores)) for one in made]


def _memory_lines(own: Taken, peer: str, others: Sequence[Taken]) -> list[Line]:
    """Compares peak memory with that of the peer's variant that needs least."""
    least = fastest(others, lambda sample: -sample["peak_bytes"])
    if least is None:
        return []
    ours, theirs = ([float(sample["peak_bytes"]) for sample in one.samples] for one in (own, least[0]))
    sizes = size(statistics.median(ours)), size(statistics.median(theirs))
    return [Line(f"{own.work}, peak memory", peer, *sizes, speedup(theirs, ours), "", own.variant, least[0].variant)]


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    lines = []
    for own in (one for one in taken if one.side == OURS):
        others, steps_alone = of(taken, own.work, peer), peer == "ale-py"
        work = f"{own.work}, {'stepping' if steps_alone else 'PPO'}"
        lines.append(speed_line(work, peer, [own], others, stepping_rate if steps_alone else rate))
        lines += [] if steps_alone else _memory_lines(own, peer, others)
    return lines
