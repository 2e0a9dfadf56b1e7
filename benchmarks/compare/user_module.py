"""Serial PPO with the same PyTorch module and the same Gymnasium environment on both sides, on one core.

PyTorch computes the same passes for both, so the ratio shows what the rest of a trainer costs. A round has 512 steps
of 16 environments, and then 10 epochs in minibatches of 64. The goal is a ratio of 1.5.
"""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

from benchmarks.compare import fastest
from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import Entrant, peer_entrant
from benchmarks.compare.setting import Setting

TITLE = "PPO with the same PyTorch module on both sides, steps/s"
PEERS = ("Stable-Baselines3",)

_EXAMPLE = Path(__file__).resolve().parents[2] / "examples" / "my_net.py"
_FACTORIES = {"MLP 256x256": "mlp", "transformer": "make"}
_STEPS_PER_ROUND = 512

judge = fastest.judge


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    options = f"--preset d4 --envs 16 --steps-per-round {_STEPS_PER_ROUND} --epochs 10 --minibatch 64"
    options += f" --warmup-rounds 1 --rounds {1 if setting.quick else 3} --evaluate-every 0 --final-episodes 0"
    arguments = f"module --environments 16 --steps-per-round {_STEPS_PER_ROUND} --rounds 1"
    sides = []
    for network, factory in _FACTORIES.items():
        work = f"PPO, {network} in PyTorch, gym:Pendulum-v1, 16 environments"
        ours = fastest.rate_entrant(setting, "gym:Pendulum-v1", "serial", options)
        # The path is relative, since the samples keep the command, and it may have spaces.
        command = [*ours.row.command, f"--network=py:{os.path.relpath(_EXAMPLE)}:{factory}"]
        sides.append(replace(ours, work=work, row=replace(ours.row, name=f"{ours.side}, {work}", command=command)))
        sides.append(peer_entrant(setting, work, peer, "DummyVecEnv", f"{arguments} --form {factory}"))
    return [on_cores(side, 1) for side in sides]
