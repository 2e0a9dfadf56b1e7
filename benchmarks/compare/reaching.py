"""Training until the policy is good enough: seconds and steps, settings tuned for each side, a seed a launch.

What is good enough and how it is found out is the same for all (benchmarks/peers/training.py): the first evaluation whose
mean return reaches the goal. A seed that never gets there counts with its whole run, in the ratio too, and the number of
those that do stands beside the figure.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, missing
from benchmarks.peers.training import EVALUATION_EPISODES, GOALS
from benchmarks.targets.rows import Sample
from benchmarks.targets.setting import Setting
from plots.formats import number, whole
from plots.statistics import paired_ratio

# Over which our preset's learning rate falls to 0. Its rounds are 4,096 steps, after each of which the policy is evaluated:
# less often than a peer's on CartPole-v1.
_OWN_STEPS = {"Pendulum-v1": 300_000, "CartPole-v1": 200_000}


def own_options(environment: str, seed: int) -> str:
    """Of `prl train`, but for --env."""
    evaluation = f"--evaluate-every 1 --evaluation-episodes {EVALUATION_EPISODES}"
    return f"--preset fast --steps {_OWN_STEPS[environment]} --seed {seed} {evaluation}"


@dataclass(frozen=True)
class Arrival:
    """`seconds` and `steps` until the goal; of the whole run where `reached` is false."""

    seconds: float
    steps: float
    reached: bool


def arrival(sample: Sample, mean_return: float) -> Arrival:
    """Of a record of ours or a peer's document, which have the same curve."""
    evaluated = [point for point in sample["curve"] if point.get("evaluation_return") is not None]
    for point in evaluated:
        if point["evaluation_return"] >= mean_return:
            return Arrival(point["seconds"], point["steps"], True)
    return Arrival(evaluated[-1]["seconds"], evaluated[-1]["steps"], False)


@dataclass(frozen=True)
class Reaching:
    """A group of `benchmarks.compare`, like the modules stepping and ppo."""

    environment: str
    PEERS: tuple[str, ...]
    ELSEWHERE: dict[str, str]  # peers without such a run, and why

    @property
    def TITLE(self) -> str:  # noqa: N802
        return f"PPO until {self.environment} has a mean return of {GOALS[self.environment].mean_return:.0f}"

    def entrants(self, setting: Setting, peer: str, index: int) -> list[Entrant]:
        seed = index + 1
        theirs = f"reach --environment {self.environment} --seed {seed}"
        return [
            training_entrant(setting, self.environment, "fast", own_options(self.environment, seed)),
            peer_entrant(setting, self.environment, peer, "tuned", theirs),
        ]

    def judge(self, taken: Sequence[Taken], peer: str) -> list[Line]:
        goal = GOALS[self.environment].mean_return
        (ours,), (theirs,) = of(taken, self.environment, OURS), of(taken, self.environment, peer)
        if theirs.failure:
            return [missing(self.environment, peer, theirs.failure)]
        own = [arrival(sample, goal) for sample in ours.samples]
        return _lines(self.environment, peer, own, [arrival(sample, goal) for sample in theirs.samples])


def _mean(values: Sequence[float]) -> float:
    return math.fsum(values) / len(values)


def _lines(environment: str, peer: str, own: Sequence[Arrival], theirs: Sequence[Arrival]) -> list[Line]:
    counts = [f"{sum(a.reached for a in side)}/{len(side)} reached" for side in (own, theirs)]
    remark = f"ours {counts[0]}, {peer} {counts[1]}"
    own_seconds, seconds = [a.seconds for a in own], [a.seconds for a in theirs]
    own_steps, steps = [a.steps for a in own], [a.steps for a in theirs]
    return [
        Line(f"{environment}, seconds", peer, number(_mean(own_seconds)), number(_mean(seconds)),
             paired_ratio(seconds, own_seconds), remark),
        Line(f"{environment}, steps", peer, whole(_mean(own_steps)), whole(_mean(steps)),
             paired_ratio(steps, own_steps), remark),
    ]  # fmt: skip


PENDULUM = Reaching(
    "Pendulum-v1",
    ("Stable-Baselines3",),
    {
        "CleanRL": "publishes no settings for Pendulum-v1",
        "RLlib": "publishes settings that aim at -300 within 400,000 steps",
        "TorchRL": "publishes no settings for Pendulum-v1",
    },
)
CARTPOLE = Reaching(
    "CartPole-v1", ("Stable-Baselines3", "CleanRL", "RLlib"), {"TorchRL": "publishes no settings for CartPole-v1"}
)
