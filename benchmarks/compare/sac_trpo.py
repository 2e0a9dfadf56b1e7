"""SAC beside Stable-Baselines3's and TRPO beside sb3-contrib's, at equal settings, on one core and on two."""

from __future__ import annotations

from collections.abc import Sequence

from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, missing, speed_line
from benchmarks.compare.ppo import rate
from benchmarks.compare.reaching import arrival, arrival_lines
from benchmarks.compare.setting import Setting
from benchmarks.peers.training import EVALUATION_EPISODES, GOALS, SAC_EVALUATION_STEPS, SAC_STEPS

TITLE = "SAC on Pendulum-v1 and TRPO on HalfCheetah-v5: steps/s with preset zoo, and SAC with preset fast to -200"
PEERS = ("Stable-Baselines3",)

_PENDULUM, _CHEETAH, _FAST = "Pendulum-v1", "HalfCheetah-v5", "SAC fast"
_SAC = "--algorithm sac --preset zoo --learning-starts 0 --steps-per-round 128 --warmup-rounds 1 --rounds 2"
_TRPO = "--algorithm trpo --preset zoo --warmup-rounds 1 --rounds 8"
_OWN = (
    (_PENDULUM, 1, "serial", _SAC),
    (_PENDULUM, 2, "2 learner threads", f"{_SAC} --learner-threads 2 --shards 1"),
    (_CHEETAH, 1, "serial", _TRPO),
    (_CHEETAH, 2, "2 threads, all-reduce", f"{_TRPO} --collect threads --workers 2 --agreement all-reduce"),
)
_PEER = {_PENDULUM: "sac --rounds 2", _CHEETAH: "trpo --environments 2 --rounds 3"}


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    pinned = [(training_entrant(setting, work, variant, options), cores) for work, cores, variant, options in _OWN]
    for work, options in _PEER.items():
        for cores, threads in ((1, 1), (2, 1), (2, 2)):
            arguments = f"{options} --environment {work} --threads {threads}"
            pinned.append((peer_entrant(setting, work, peer, f"{threads} thread(s)", arguments), cores))
    evaluation = f"--evaluate-every {SAC_EVALUATION_STEPS // 32} --evaluation-episodes {EVALUATION_EPISODES}"
    own = f"--algorithm sac --preset fast --steps {SAC_STEPS} --seed {index + 1} {evaluation}"
    return [
        *(on_cores(entrant, cores) for entrant, cores in pinned if cores <= setting.usable_cores),
        training_entrant(setting, _PENDULUM, _FAST, own),
        peer_entrant(setting, _PENDULUM, peer, _FAST, f"sac-reach --seed {index + 1}"),
    ]


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    works = dict.fromkeys(one.work for one in taken if one.side == OURS and one.variant != _FAST)
    lines = [speed_line(work, peer, of(taken, work, OURS), of(taken, work, peer), rate) for work in works]
    ours, theirs = (one for side in (OURS, peer) for one in taken if (one.side, one.variant) == (side, _FAST))
    if theirs.failure:
        return [*lines, missing(_PENDULUM, peer, f"{_FAST}: {theirs.failure}")]
    own, other = ([arrival(sample, GOALS[_PENDULUM].mean_return) for sample in one.samples] for one in (ours, theirs))
    return lines + arrival_lines(_PENDULUM, peer, _FAST, own, other)
