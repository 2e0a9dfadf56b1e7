"""Real simulators alone: steps/s of 8 environments under random actions, on one core and on two.

Native MuJoCo is compared with EnvPool and with a bare mj_step loop. The bridge to Python is compared with Gymnasium's
vector environments, in the project's interpreter on both sides.
"""

from __future__ import annotations

import statistics
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, results_of
from benchmarks.compare.lines import Line, speed_line
from benchmarks.compare.setting import Setting
from prl.interleave import Row, Sample
from prl.launcher import OUTPUT

TITLE = "Real simulators alone, 8 environments, steps/s"
PEERS = ("EnvPool", "Gymnasium")

_BARE = "bare mj_step"
_WORKS = {"EnvPool": ("HalfCheetah-v5",), "Gymnasium": ("gym:HalfCheetah-v5", "gym:LunarLander-v3")}
# Each variant has its cores, its name, and the steps between synchronisations or the peer's options.
_OWN_VARIANTS = ((1, "1 worker", 256), (2, "2 rollout workers", 256), (2, "2 workers, synchronised every step", 1))
_PEER_VARIANTS = {
    "EnvPool": ((1, "1 thread", "--threads 1"), (2, "2 threads", "--threads 2")),
    "Gymnasium": ((1, "SyncVectorEnv", "--form sync"), (2, "AsyncVectorEnv", "--form async")),
}


def _sample(document: Sample) -> Sample:
    """Mean steps/s over repetitions, of the back end and, where it was run, of the bare loop."""
    results_of(document)  # raises if a benchmark has failed
    rates: dict[str, list[float]] = {}
    for result in document["benchmarks"]:
        if result["run_type"] == "iteration":
            rates.setdefault(result["name"].split("/")[1], []).append(result["steps/s"])
    return {kind: statistics.harmonic_mean(values) for kind, values in rates.items()}


def stepping_entrant(setting: Setting, work: str, variant: str, name: str, beside_bare: bool) -> Entrant:
    # A shared machine drifts more between launches than prl and the bare loop differ, so they take turns in one.
    names, repetitions, seconds = (f"{name}|bare/{work}", 30, 0.04) if beside_bare else (name, 1, 0.7)
    command = [
        str(setting.benchmark_programs / "simulator_stepping"),
        f"--benchmark_filter=^simulator/({names})/real_time$",
        f"--benchmark_min_time={0.001 if setting.quick else seconds}",
        f"--benchmark_repetitions={1 if setting.quick else repetitions}",
        "--benchmark_enable_random_interleaving=true",
        f"--benchmark_out={OUTPUT}",
        "--benchmark_out_format=json",
    ]
    return Entrant(work, OURS, variant, Row(f"{OURS}, {work}, {variant}", command, _sample))


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    if peer == "Gymnasium":
        setting = replace(setting, peer_python=Path(sys.executable))
    made = []
    for work in _WORKS[peer]:
        for cores, variant, steps in _OWN_VARIANTS:
            name = f"step/{work}/environments:8/workers:{cores}/sync:{steps}"
            made.append((stepping_entrant(setting, work, variant, name, peer == "EnvPool" and cores == 1), cores))
        for cores, variant, options in _PEER_VARIANTS[peer]:
            arguments = f"step --environment {work.removeprefix('gym:')} --environments 8 {options}"
            made.append((peer_entrant(setting, work, peer, variant, arguments), cores))
    return [on_cores(entrant, cores) for entrant, cores in made if cores <= setting.usable_cores]


def stepping_rate(sample: Sample) -> float:
    if "step" in sample:
        return float(sample["step"])
    (rate,) = sample["rates"]
    return float(rate["steps"] / rate["seconds"])


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    lines = []
    for own in (one for one in taken if one.side == OURS):
        if bare := [{"step": sample["bare"]} for sample in own.samples if "bare" in sample]:
            lines.append(
                speed_line(own.work, _BARE, [own], [replace(own, variant="loop", samples=bare)], stepping_rate)
            )
        lines.append(speed_line(own.work, peer, [own], of(taken, own.work, peer), stepping_rate))
    return lines
