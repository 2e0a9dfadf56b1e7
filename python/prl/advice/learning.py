"""Measures the modes that change what is learned against the advised one: steps/s, and time to a held target."""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence
from dataclasses import dataclass, field

from prl.advice.candidates import Candidate
from prl.advice.problem import Problem
from prl.advice.race import Race
from prl.advice.timed_problem import Disturbed
from prl.advice.workload import Workload
from prl.measuring import clock
from prl.measuring.clock import OutOfTime
from prl.measuring.load_guard import disturbed_text
from prl.records import Record, held_from

IN_A_ROW = 5
_EVALUATIONS = 40
_EPISODES = 10  # episodes per evaluation
_PYTHON_EPISODES = 4  # more would take longer than the training between two evaluations


@dataclass
class Learned:
    """Each seed's training seconds until the target is held, or infinity if it never is."""

    seconds: list[float] = field(default_factory=list)
    cut: int = 0  # seeds that the budget ended before they held it or reached --steps
    failure: str = ""

    @property
    def held(self) -> int:
        return sum(map(math.isfinite, self.seconds))

    @property
    def median(self) -> float:
        return statistics.median(self.seconds) if self.seconds else math.inf


@dataclass(frozen=True)
class Curve:
    """One seed's training run. `record` is None if the run ended before its first round."""

    wall_seconds: float
    record: Record | None = None
    cut: bool = False  # the run was stopped by its time limit

    @property
    def returns(self) -> list[float]:
        points = self.record["curve"] if self.record else []
        return [point["evaluation_return"] for point in points if point.get("evaluation_return") is not None]

    @property
    def level(self) -> float:
        """The highest return that IN_A_ROW consecutive evaluations all reached."""
        returns = self.returns
        windows = (returns[first : first + IN_A_ROW] for first in range(len(returns) - IN_A_ROW + 1))
        return max(map(min, windows), default=-math.inf)

    @property
    def start_up_seconds(self) -> float:
        return float(self.record["seconds"]["start_up"]) if self.record else 0.0

    def held_from(self, level: float, axis: str = "seconds") -> float:
        return held_from(self.record, level, IN_A_ROW, axis) if self.record else math.inf

    def spent(self, level: float) -> float:
        """Seconds of start-up and training, until the level is held or the run ends."""
        if not self.record or not self.record["curve"]:
            return self.wall_seconds
        return self.start_up_seconds + min(self.held_from(level), float(self.record["curve"][-1]["seconds"]))


def expected_seconds(curves: Sequence[Curve], level: float) -> float:
    """The expected seconds until the return is held, if each run that misses it is followed by another seed."""
    held = sum(curve.level >= level for curve in curves)
    return sum(curve.spent(level) for curve in curves) / held if held else math.inf


@dataclass(frozen=True)
class Trainer:
    """Trains settings towards a target, evaluating all at the same steps as far as their rounds allow."""

    problem: Problem
    workload: Workload
    target: float
    reachable_steps: float = math.inf

    def curve(self, one: Candidate, seed: int, seconds: float) -> Curve:
        """Trains one seed until it holds the target or `seconds` pass. Raises Error."""
        configuration = self.workload.profile["configuration"]
        steps = one.batches.steps if one.batches else configuration["steps_per_round"]
        every = max(1, round(min(configuration["steps"], self.reachable_steps) / _EVALUATIONS / steps))
        episodes = _PYTHON_EPISODES if self.workload.in_python else _EPISODES
        if "--evaluation-episodes" in self.problem.names():
            episodes = configuration["evaluation"]["episodes"]
        threads = min(episodes, _EPISODES if self.workload.blocks else self.workload.cores)
        options = f"--seed {seed} --evaluate-every {every} --stop-at-return={self.target} --final-episodes 0"
        options += f" --steps {configuration['steps']} --evaluation-threads {threads} {one.mode.options}"
        options += f" --evaluation-episodes {episodes}"
        begin = clock.now()
        try:
            record = self.problem.without_length().launch(options, seconds)
        except OutOfTime as cut:
            return Curve(clock.now() - begin, cut.record, cut=True)
        if programs := record.get("disturbed_by"):
            raise Disturbed(f"its training was {disturbed_text(programs)}")
        return Curve(clock.now() - begin - record.get("waited_seconds", 0.0), record)

    def learned(self, curves: Sequence[Curve], failure: str = "") -> Learned:
        cut = sum(curve.cut and curve.level < self.target for curve in curves)
        return Learned([curve.held_from(self.target) for curve in curves], cut, failure)


def race_inexact(exact: Race, modes: Sequence[Candidate], share: float) -> Race:
    race = Race(exact.problem, exact.options, exact.budget)
    exact.budget.say("timing the modes that change learning")
    race.time_all([exact.leader(), *modes], share)
    return race
