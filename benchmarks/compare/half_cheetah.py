"""PPO on HalfCheetah-v5 with preset cleanrl and 8 environments: steps/s of whole rounds, on one core and on two.

Ours runs native MuJoCo, and Gymnasium's own environment through the bridge. Each side counts with its fastest
synchronous variant. The first round is not counted.
"""

from __future__ import annotations

from collections.abc import Sequence

from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, speed_line
from benchmarks.compare.ppo import rate
from benchmarks.compare.setting import Setting

TITLE = "PPO on HalfCheetah-v5 with CleanRL's settings, 8 environments, steps/s"
PEERS = ("Stable-Baselines3",)

_ENVIRONMENT = "HalfCheetah-v5"
_OWN_VARIANTS = (
    (1, "serial", ""),
    (2, "2 threads, all-reduce", "--collect threads --workers 2 --agreement all-reduce"),
    (2, "2 threads, a network each", "--collect threads --workers 2 --learner-threads 2 --shards 1"),
)
_PEER_VARIANTS = (
    (1, "DummyVecEnv", "--threads 1"),
    (2, "DummyVecEnv", "--threads 1"),
    (2, "DummyVecEnv, 2 threads", "--threads 2"),
    (2, "SubprocVecEnv", "--threads 1 --form subprocesses"),
)


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    rounds, peer_rounds = (1, 1) if setting.quick else (4, 1)
    own = f"--preset cleanrl --envs 8 --rounds {rounds} --warmup-rounds 1"
    theirs = f"normalised --environment {_ENVIRONMENT} --environments 8 --rounds {peer_rounds}"
    made = [
        (training_entrant(setting, work, variant, f"{own} {options}"), cores)
        for work in (_ENVIRONMENT, f"gym:{_ENVIRONMENT}")
        for cores, variant, options in _OWN_VARIANTS
    ] + [
        (peer_entrant(setting, _ENVIRONMENT, peer, variant, f"{theirs} {options}"), cores)
        for cores, variant, options in _PEER_VARIANTS
    ]
    return [on_cores(entrant, cores) for entrant, cores in made if cores <= setting.usable_cores]


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    works = dict.fromkeys(one.work for one in taken if one.side == OURS)
    return [
        speed_line(work, peer, of(taken, work, OURS), of(taken, work.removeprefix("gym:"), peer), rate)
        for work in works
    ]
