"""The rows of the manual: work that a user would choose a library by, in turns of about half a second.

Where a peer steps Gymnasium's Python environment, so does prl. Rounds are shorter than the presets', but have as many
updates for each step. Every peer stays alive between its turns.
"""

from __future__ import annotations

import sys
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from benchmarks.compare import fastest
from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import Entrant, peer_entrant
from benchmarks.compare.setting import Setting

TITLE = "A selection to choose a library by: steps/s, and images/s of a gradient"


@dataclass(frozen=True)
class Training:
    environment: str
    options: str


@dataclass(frozen=True)
class Stepping:
    program: str
    benchmark: str
    variant: str


@dataclass(frozen=True)
class Comparison:
    title: str
    ours: Training | Stepping
    steps_per_round: int
    peer_arguments: str
    peer_variants: Mapping[str, str] = field(default_factory=lambda: {"": ""})  # further arguments, by name
    cores: int = 1


_CHEETAH = Comparison(
    "PPO 64x64, gym:HalfCheetah-v5, 8 environments",
    Training("gym:HalfCheetah-v5", "--preset cleanrl --envs 8 --rounds 6"),
    512,
    "normalised --environment HalfCheetah-v5 --environments 8",
    {"DummyVecEnv": ""},
)
_SAC = Comparison(
    "SAC 256x256, gym:Pendulum-v1",
    Training("gym:Pendulum-v1", "--algorithm sac --preset zoo --learning-starts 0 --rounds 1"),
    32,
    "sac",
)
_SB3_ON_TWO_CORES = {"DummyVecEnv": "", "DummyVecEnv, 2 threads": "--threads 2", "SubprocVecEnv": "--form subprocesses"}
_COMPARISONS = {
    "Stable-Baselines3": [_CHEETAH, replace(_CHEETAH, peer_variants=_SB3_ON_TWO_CORES, cores=2), _SAC],
    "SBX": [_SAC],
    "CleanRL": [
        Comparison(
            "PPO 64x64, gym:Pendulum-v1, 16 environments",
            Training("gym:Pendulum-v1", "--preset cleanrl --envs 16 --rounds 12"),
            512,
            "train --environments 16",
        )
    ],
    "TorchRL": [
        Comparison(
            "PPO 256x256, gym:Pendulum-v1, 16 environments",
            Training("gym:Pendulum-v1", "--preset d4 --envs 16 --rounds 5"),
            512,
            "train --environments 16",
        )
    ],
    "EnvPool": [
        Comparison(
            "stepping HalfCheetah-v5, 256 environments",
            Stepping(
                "simulator_stepping", f"simulator/step/HalfCheetah-v5/environments:256/workers:{cores}/sync:1", variant
            ),
            8192,
            f"step --environment HalfCheetah-v5 --environments 256 --threads {cores}",
            {f"{threads}, synchronous": "", f"{threads}, asynchronous": "--form async"},
            cores=cores,
        )
        for cores, variant, threads in ((1, "serial", "1 thread"), (2, "2 workers", "2 threads"))
    ],
    "Gymnasium": [
        # On one core, prl can gain little from an environment in Python, and has to hand every step to its interpreter.
        Comparison(
            "stepping gym:HalfCheetah-v5, 8 environments",
            Stepping(
                "simulator_stepping", "simulator/step/gym:HalfCheetah-v5/environments:8/workers:1/sync:256", "serial"
            ),
            4096,
            "step --environment HalfCheetah-v5 --environments 8",
            {"SyncVectorEnv": "--form sync"},
        ),
        Comparison(
            "stepping gym:CartPole-v1, 8 environments",
            Stepping("simulator_stepping", "simulator/step/gym:CartPole-v1/environments:8/workers:1/sync:1", "serial"),
            16384,
            "step --environment CartPole-v1 --environments 8",
            {"SyncVectorEnv": "--form sync"},
        ),
        Comparison(
            "stepping gym:LunarLander-v3, 8 environments",
            Stepping(
                "simulator_stepping", "simulator/step/gym:LunarLander-v3/environments:8/workers:2/sync:1", "2 workers"
            ),
            2048,
            "step --environment LunarLander-v3 --environments 8",
            {"SyncVectorEnv": "--form sync", "AsyncVectorEnv": "--form async"},
            cores=2,
        ),
        Comparison(
            "stepping CartPole-v1, 4,096 environments",
            Stepping("environment_stepping", "environment/observed/CartPole-v1/double/environments:4096", "serial"),
            2**21,
            "step --environment CartPole-v1 --environments 4096",
            {"NumPy arrays": "--form vector_entry_point"},
        ),
    ],
}
_COMPILED_PPO = {
    "RLtools": fastest.Ppo("Pendulum-v1", 16, (1,), steps=2**16),
    "Rejax": fastest.Ppo("Pendulum-v1", 1024, (1,), steps=2**16),
}
PEERS = (*_COMPILED_PPO, "PyTorch", *_COMPARISONS)

judge = fastest.judge


def _own_entrants(setting: Setting, comparison: Comparison) -> list[Entrant]:
    ours = comparison.ours
    if isinstance(ours, Stepping):
        name = f"{ours.benchmark}/real_time"
        entrant = fastest.benchmark_entrant(setting, comparison.title, ours.program, name, "steps/s")
        return [replace(entrant, variant=ours.variant)]
    options = f"{ours.options} --steps-per-round {comparison.steps_per_round} --warmup-rounds 1"
    options += " --evaluate-every 0 --final-episodes 0"
    entrants = []
    for variant, mode in fastest.PPO_MODES[comparison.cores].items():
        entrant = fastest.rate_entrant(setting, ours.environment, variant, f"{options} {mode}")
        entrants.append(replace(entrant, work=comparison.title))
    return entrants


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    if peer in _COMPILED_PPO:
        return fastest.ppo_entrants(setting, peer, _COMPILED_PPO[peer], cores=1)
    if peer == "PyTorch":
        return fastest.entrants(setting, peer, index)
    if peer == "Gymnasium":
        # Only the project's interpreter has Box2D.
        setting = replace(setting, peer_python=Path(sys.executable))
    pinned = []
    for comparison in _COMPARISONS[peer]:
        if comparison.cores > setting.usable_cores:
            continue
        sides = _own_entrants(setting, comparison)
        arguments = f"{comparison.peer_arguments} --steps-per-round {comparison.steps_per_round} --rounds 1"
        for variant, options in comparison.peer_variants.items():
            sides.append(peer_entrant(setting, comparison.title, peer, variant, f"{arguments} {options}"))
        pinned += [on_cores(entrant, comparison.cores) for entrant in sides]
    return pinned
