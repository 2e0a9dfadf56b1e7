"""PPO with tanh networks, the default of Stable-Baselines3 and CleanRL. They have no zeros that prl could skip."""

from __future__ import annotations

from benchmarks.compare import fastest
from benchmarks.compare.entrants import Entrant
from benchmarks.compare.setting import Setting

TITLE = "The fastest peer with tanh networks: steps/s of whole rounds"
PEERS = ("Rejax",)

_WORK = fastest.Ppo("Pendulum-v1", 1024, (1,), activation="tanh")

judge = fastest.judge


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    return fastest.ppo_entrants(setting, peer, _WORK, cores=1)
