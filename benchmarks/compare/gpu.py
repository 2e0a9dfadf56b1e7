"""Speed on a GPU: whole rounds of PPO beside Rejax, and SAC's learning beside PyTorch with CUDA graphs.

Both sides read the host's clock, and wait for their weights. Compiling and capturing are no part of any figure.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from operator import itemgetter

from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, speed_line
from benchmarks.compare.setting import Setting
from benchmarks.peers import gpu_work
from prl.interleave import Sample

TITLE = "On a GPU: steps/s of PPO's whole rounds, and updates/s of SAC's learner"
PEERS = ("Rejax", "PyTorch with CUDA graphs")

_PPO = "PPO 64x64"
_SAC = "SAC 256x256, batches of 256"
_COUNTS = [4096, 65536]
_WARM_UP = "--warmup-rounds 3 --final-episodes 0"


def ppo_options(training: gpu_work.Ppo) -> str:
    minibatch = training.steps_per_round // gpu_work.MINIBATCHES
    return (
        f"--collect gpu --preset tuned --anneal-learning-rate false --learning-rate {training.learning_rate} "
        f"--envs {training.environments} --steps-per-round {training.steps_per_round} --minibatch {minibatch} "
        f"--epochs {training.epochs} --gamma {training.gamma} --rounds {training.rounds}"
    )


def own_entrant(
    setting: Setting, environment: str, variant: str, options: str, figures: Callable[[Sample], Sample]
) -> Entrant:
    """A training whose samples keep its `figures`, and say how the GPU computed."""

    def sample(record: Sample) -> Sample:
        gpu = record["gpu"]
        learner = gpu["learner"] + (", a CUDA graph failed" if gpu.get("graph_fallbacks") else "")
        precision = "TF32" if gpu["tf32"] else "float32"
        return {**figures(record), "device": gpu["device"], "precision": precision, "learner": learner}

    entrant = training_entrant(setting, environment, variant, options)
    return replace(entrant, row=replace(entrant.row, keep=sample))


def arithmetic_of(taken: Taken) -> str:
    """The text for a side's variant in the table."""
    first = next(iter(taken.samples), {})
    return ", ".join(first[key] for key in ("precision", "learner", "device") if key in first)


def _round_rate(record: Sample) -> Sample:
    return {"rate": record["steps_per_second"]}


def _update_rate(record: Sample) -> Sample:
    return {"rate": record["counts"]["updates"] / record["seconds"]["learn"]}


def _ppo_entrants(setting: Setting, peer: str) -> list[Entrant]:
    """All have one work, so that a disturbed pass is left out of every line, like Rejax's one launch."""
    counts = _COUNTS[:1] if setting.quick else _COUNTS
    made = []
    for training in gpu_work.timed_trainings(counts):
        options = f"{ppo_options(training)} {_WARM_UP}"
        made.append(own_entrant(setting, training.environment, training.name, options, _round_rate))
    made.append(peer_entrant(setting, _PPO, peer, "", f"gpu-speeds --environments {','.join(map(str, counts))}"))
    return [replace(entrant, work=_PPO) for entrant in made]


def _sac_entrants(setting: Setting, peer: str) -> list[Entrant]:
    options = (
        f"--device cuda --algorithm sac --preset zoo --hidden {gpu_work.SAC_HIDDEN},{gpu_work.SAC_HIDDEN} "
        f"--batch {gpu_work.SAC_BATCH} --learning-starts 0 --steps-per-round {gpu_work.SAC_STEPS_PER_ROUND} "
        f"--rounds {gpu_work.SAC_ROUNDS} {_WARM_UP}"
    )
    own = own_entrant(setting, "Pendulum-v1", "", options, _update_rate)
    return [replace(own, work=_SAC), peer_entrant(setting, _SAC, peer, "", "gpu-sac")]


def entrants(setting: Setting, peer: str, index: int) -> list[Entrant]:
    return _ppo_entrants(setting, peer) if peer == "Rejax" else _sac_entrants(setting, peer)


def _line(work: str, own: Taken, other: Taken) -> Line:
    line = speed_line(work, other.side, [own], [other], itemgetter("rate"))
    return replace(line, own_variant=arithmetic_of(own), peer_variant=arithmetic_of(other))


def judge(taken: Sequence[Taken], peer: str) -> list[Line]:
    if peer != "Rejax":
        return [_line(_SAC, *of(taken, _SAC, OURS), *of(taken, _SAC, peer))]
    (rejax,) = of(taken, _PPO, peer)
    lines = []
    for own in of(taken, _PPO, OURS):
        samples = [sample | {"rate": sample["rates"][own.variant]} for sample in rejax.samples]
        lines.append(_line(f"{_PPO}, {own.variant}", own, replace(rejax, samples=samples)))
    return lines
