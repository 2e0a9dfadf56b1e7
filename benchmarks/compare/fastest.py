"""The fastest peers that install from PyPI, each at the work that it is best at, at equal settings.

Compiling is no part of any figure. A side with several variants counts with its fastest.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from benchmarks.compare import ppo
from benchmarks.compare.cores import on_cores
from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, results_of, training_entrant
from benchmarks.compare.lines import Line, speed_line
from benchmarks.compare.setting import Setting
from benchmarks.peers.equal_ppo import BATCHES, EPOCHS, HIDDEN
from prl.interleave import Row, Sample
from prl.launcher import OUTPUT

TITLE = "The fastest peers: steps/s of whole rounds, and images/s of a gradient"
PEERS = ("Rejax", "RLtools", "SBX", "Sample Factory", "PyTorch")

_SHARDED = "--collect threads --workers 2 --agreement all-reduce"
_BY_NETWORK = "--collect threads --workers 2 --learner-threads 2 --shards 1"
PPO_MODES = {1: {"serial": ""}, 2: {"2 threads, all-reduce": _SHARDED, "2 threads, a network each": _BY_NETWORK}}


@dataclass(frozen=True)
class Ppo:
    environment: str
    environments: int
    cores: tuple[int, ...]
    steps: int = 2**17  # the steps that prl is timed for
    peer_rounds: int = 1
    activation: str = "relu"


_PPO = {
    "Rejax": (Ppo("CartPole-v1", 4, (1, 2)), Ppo("Pendulum-v1", 1024, (1, 2))),
    "RLtools": (Ppo("Pendulum-v1", 16, (1,)),),
    "Sample Factory": (Ppo("gym:CartPole-v1", 128, (1, 2), 2**15, 4),),
}


def rate_entrant(setting: Setting, environment: str, variant: str, options: str) -> Entrant:
    """A training entrant whose samples keep only the rate, since a record has thousands of rounds."""

    def sample(record: Sample) -> Sample:
        return {"rate": ppo.rate(record), "seconds": {"start_up": record["seconds"]["start_up"]}, "curve": []}

    entrant = training_entrant(setting, environment, variant, options)
    return replace(entrant, row=Row(entrant.row.name, entrant.row.command, sample))


def ppo_entrants(setting: Setting, peer: str, work: Ppo, cores: int) -> list[Entrant]:
    batches = BATCHES[work.environments]
    options = (
        f"--preset fast --hidden {','.join(map(str, HIDDEN))} --epochs {EPOCHS} --minibatch {batches.minibatch} "
        f"--envs {work.environments} --steps-per-round {work.environments * batches.steps} --warmup-rounds 1 "
        f"--learning-rate 3e-4 --activation {work.activation} --steps {2**15 if setting.quick else work.steps}"
    )
    variants = PPO_MODES[cores]
    made = [rate_entrant(setting, work.environment, name, f"{options} {mode}") for name, mode in variants.items()]
    arguments = f"train --environment {work.environment.removeprefix('gym:')} --environments {work.environments}"
    title = f"PPO 64x64, {work.environment}, {work.environments:,} environments"
    if work.activation != "relu":
        arguments += f" --form {work.activation}"
        title += f", {work.activation}"
    made.append(
        peer_entrant(setting, work.environment, peer, "", f"{arguments} --rounds {work.peer_rounds} --threads {cores}")
    )
    return [on_cores(replace(entrant, work=title), cores) for entrant in made]


def _sac(setting: Setting, cores: int) -> list[Entrant]:
    options = "--algorithm sac --preset zoo --learning-starts 0 --steps-per-round 128 --warmup-rounds 1 --rounds 3"
    variants = {"2 learner threads": "--learner-threads 2 --shards 1", "2 shards": "--learner-threads 2"}
    made = [
        rate_entrant(setting, "Pendulum-v1", name, f"{options} {mode}")
        for name, mode in (variants if cores == 2 else {"serial": ""}).items()
    ]
    made.append(peer_entrant(setting, "Pendulum-v1", "SBX", "", "sac --rounds 3"))
    return [on_cores(replace(entrant, work="SAC 256x256, Pendulum-v1"), cores) for entrant in made]


def benchmark_entrant(setting: Setting, work: str, program: str, benchmark: str, counter: str) -> Entrant:
    """An entrant that runs one microbenchmark. Its samples are the rate that `counter` names."""

    def sample(document: Sample) -> Sample:
        results_of(document)  # raises if the benchmark has failed
        return {"rate": document["benchmarks"][0][counter]}

    command = [
        str(setting.benchmark_programs / program),
        f"--benchmark_filter=^{benchmark}$",
        f"--benchmark_min_time={0.001 if setting.quick else 0.25}",
        f"--benchmark_out={OUTPUT}",
        "--benchmark_out_format=json",
    ]
    return Entrant(work, OURS, "serial", Row(f"{OURS}, {work}", command, sample))


def _cnn(setting: Setting) -> list[Entrant]:
    work = "Nature CNN gradient, batch 256"
    made = [benchmark_entrant(setting, work, "images", "image/gradient/batch:256", "images/s")]
    made += [
        peer_entrant(setting, work, "PyTorch", form, f"gradient --form {form} --rounds 2")
        for form in ("eager", "compiled")
    ]
    return [on_cores(entrant, 1) for entrant in made]


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    if peer == "PyTorch":
        return _cnn(setting)
    usable = [cores for cores in (1, 2) if cores <= setting.usable_cores]
    if peer == "SBX":
        return [entrant for cores in usable for entrant in _sac(setting, cores)]
    works = [(work, cores) for work in _PPO[peer] for cores in work.cores if cores in usable]
    return [entrant for work, cores in works for entrant in ppo_entrants(setting, peer, work, cores)]


def rate(sample: Sample) -> float:
    return float(sample["rate"]) if "rate" in sample else ppo.rate(sample)


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    works = dict.fromkeys(one.work for one in taken)
    return [speed_line(work, peer, of(taken, work, OURS), of(taken, work, peer), rate) for work in works]
