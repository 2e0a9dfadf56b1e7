"""Training until the policy is good enough: seconds and steps, a seed a launch.

Every peer trains with the suite's preset `fast`, and with its own settings where it has published some. Both have their rows:
the first compares programs, the second what a user of the library begins with.

What is good enough and how it is found out is the same for all (benchmarks/peers/training.py): the first evaluation whose
mean return reaches the goal. A seed that never gets there counts with its whole run, in the ratio too, and the number of
those that do stands beside the figure.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median

from benchmarks.compare.entrants import OURS, Entrant, Taken, of, peer_entrant, training_entrant
from benchmarks.compare.lines import Line, missing
from benchmarks.compare.setting import Setting
from benchmarks.peers.fast_preset import ADJUSTED, FAST
from benchmarks.peers.training import EVALUATION_EPISODES, GOALS, PUBLISHED
from prl.interleave import Sample
from prl.measuring.estimates import speedup
from prl.report.numbers import number, whole


def own_options(environment: str, seed: int) -> str:
    """Of `prl train`, but for --env. An evaluation after each round is less often than a peer may have one on CartPole-v1."""
    evaluation = f"--evaluate-every 1 --evaluation-episodes {EVALUATION_EPISODES}"
    return f"--preset fast --steps {FAST[environment].steps} --seed {seed} {evaluation}"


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
    PEERS: tuple[str, ...] = ("Stable-Baselines3", "CleanRL", "RLlib", "TorchRL")

    @property
    def TITLE(self) -> str:  # noqa: N802
        return f"PPO until {self.environment} has a mean return of {GOALS[self.environment].mean_return:.0f}"

    def entrants(self, setting: Setting, peer: str, index: int) -> list[Entrant]:
        seed = index + 1
        theirs = f"reach --environment {self.environment} --seed {seed}"
        given = "adjusted" if (peer, self.environment) in ADJUSTED else "fast"
        made = [
            training_entrant(setting, self.environment, "fast", own_options(self.environment, seed)),
            peer_entrant(setting, self.environment, peer, given, theirs),
        ]
        if peer in PUBLISHED[self.environment]:
            made.append(peer_entrant(setting, self.environment, peer, "published", f"{theirs} --published"))
        return made

    def judge(self, taken: Sequence[Taken], peer: str) -> list[Line]:
        goal = GOALS[self.environment].mean_return
        (ours,) = of(taken, self.environment, OURS)
        own = [arrival(sample, goal) for sample in ours.samples]
        lines = []
        for theirs in of(taken, self.environment, peer):
            if theirs.failure:
                lines.append(missing(self.environment, peer, f"{theirs.variant}: {theirs.failure}"))
            else:
                lines += arrival_lines(self.environment, peer, theirs.variant, own, [arrival(one, goal) for one in theirs.samples])
        return lines


def arrival_lines(environment: str, peer: str, variant: str, own: Sequence[Arrival], theirs: Sequence[Arrival]) -> list[Line]:
    counts = [f"{sum(a.reached for a in side)} of {len(side)}" for side in (own, theirs)]
    remark = f"seeds at the target: prl {counts[0]}, {peer} {counts[1]}"
    own_seconds, seconds = [a.seconds for a in own], [a.seconds for a in theirs]
    own_steps, steps = [a.steps for a in own], [a.steps for a in theirs]
    return [
        Line(f"{environment}, seconds", peer, number(median(own_seconds)), number(median(seconds)),
             speedup(seconds, own_seconds), remark, peer_variant=variant),
        Line(f"{environment}, steps", peer, whole(median(own_steps)), whole(median(steps)),
             speedup(steps, own_steps), remark, peer_variant=variant),
    ]  # fmt: skip


PENDULUM = Reaching("Pendulum-v1")
CARTPOLE = Reaching("CartPole-v1")
