"""Environments alone: steps/s under random actions that were drawn beforehand, by environment and number of environments.

Ours step in one thread, compute in double precision and write the observations after each step, as the peers do. A peer may
take a thread more, or another of its kinds of vector environment.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, results_of
from benchmarks.compare.lines import Line, speed_line
from benchmarks.compare.setting import Setting
from prl.interleave import Row, Sample
from prl.launcher import OUTPUT

TITLE = "Environments alone, steps/s"
ENVIRONMENTS = ("CartPole-v1", "Pendulum-v1")
SIZES = (16, 256, 4096)
PEERS = ("EnvPool", "Gymnasium", "Stable-Baselines3", "TorchRL")
ELSEWHERE = {
    "CleanRL": "steps Gymnasium's SyncVectorEnv: see there",
    "RLlib": "steps Gymnasium's vector environments: see there",
}
_SIZE_OF_BENCHMARK = re.compile(r"environments:(\d+)")


def _of_benchmarks(document: dict[str, Any]) -> Sample:
    rates = []
    for result in results_of(document):
        (environments,) = _SIZE_OF_BENCHMARK.findall(result["name"])
        rates.append({"environments": int(environments), "steps": result["steps/s"], "seconds": 1.0})
    return {"rates": rates}


def _ours(setting: Setting, environment: str) -> Entrant:
    sizes = "|".join(map(str, SIZES))
    command = [
        str(setting.benchmark_programs / "environment_stepping"),
        f"--benchmark_filter=^environment/observed/{environment}/double/environments:({sizes})/real_time$",
        "--benchmark_min_time=0.2",
        f"--benchmark_out={OUTPUT}",
        "--benchmark_out_format=json",
    ]
    return Entrant(environment, OURS, "1 thread", Row(f"{OURS}, {environment}", command, _of_benchmarks))


_EVERY, _FEW = ",".join(map(str, SIZES)), str(SIZES[0])
_VARIANTS = {
    "EnvPool": [("1 thread", _EVERY, "--threads 1"), ("2 threads", _EVERY, "--threads 2")],
    "Gymnasium": [
        ("sync", _EVERY, "--form sync"),
        ("async", _FEW, "--form async"),
        ("arrays", _EVERY, "--form vector_entry_point"),
    ],
    "Stable-Baselines3": [("DummyVecEnv", _EVERY, "")],
    "TorchRL": [("GymWrapper", _EVERY, "")],
}


def entrants(setting: Setting, peer: str, _: int) -> list[Entrant]:
    made = []
    for environment in ENVIRONMENTS:
        made.append(_ours(setting, environment))
        for variant, sizes, options in _VARIANTS[peer]:
            if variant == "arrays" and environment != "CartPole-v1":
                continue  # Gymnasium has no others written as arrays
            arguments = f"step --environment {environment} --environments {sizes} {options}"
            made.append(peer_entrant(setting, environment, peer, variant, arguments))
    return made


def _of_size(taken: Sequence[Taken], size: int) -> list[Taken]:
    """The same with the rates of one number of environments alone, without variants that were not run with that many."""
    made = []
    for one in taken:
        samples = [rate for sample in one.samples for rate in sample["rates"] if rate["environments"] == size]
        if samples or one.failure:
            made.append(Taken(one.work, one.side, one.variant, one.command, samples, one.failure))
    return made


def _rate(sample: Sample) -> float:
    return float(sample["steps"]) / float(sample["seconds"])


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    lines = []
    for environment in ENVIRONMENTS:
        for size in SIZES:
            own = _of_size(of(taken, environment, OURS), size)
            if theirs := _of_size(of(taken, environment, peer), size):
                lines.append(speed_line(f"{environment}, {size:,} environments", peer, own, theirs, _rate))
    return lines
