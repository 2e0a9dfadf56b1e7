"""Modes that change what is learned, beside the advised one: their speed, and their time to a held target."""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence
from dataclasses import dataclass, field

from prl.advice.candidates import Candidate
from prl.advice.problem import Budget, OutOfTime, Problem
from prl.advice.race import Race
from prl.advice.workload import Workload
from prl.errors import Error
from prl.modes import FEWEST_LAUNCHES
from prl.records import held_from

IN_A_ROW = 5
_SEEDS = 5
_EVALUATIONS = 40


@dataclass
class Learned:
    """For each seed, the training seconds until the target is held; infinity where it never is."""

    seconds: list[float] = field(default_factory=list)
    cut: int = 0  # seeds that the budget ended before they held it or reached --steps
    failure: str = ""

    @property
    def held(self) -> int:
        return sum(map(math.isfinite, self.seconds))

    @property
    def median(self) -> float:
        return statistics.median(self.seconds) if self.seconds else math.inf


def race_inexact(exact: Race, modes: Sequence[Candidate], share: float) -> Race:
    race = Race(exact.problem, exact.options, exact.budget)
    exact.budget.say("timing the modes that change learning")
    for _ in range(FEWEST_LAUNCHES):
        if not race.run_pass([exact.leader(), *modes], share):
            break
    return race


def times_to_target(
    problem: Problem, workload: Workload, modes: Sequence[Candidate], target: float, budget: Budget
) -> dict[Candidate, Learned]:
    """Every mode gets the same seeds, and the same time for each."""
    learned = {one: Learned() for one in modes}
    every = max(1, round(workload.profile["rounds"] / _EVALUATIONS))
    seconds = budget.left() / (FEWEST_LAUNCHES * len(modes))
    needed = 0.0
    for seed in range(1, _SEEDS + 1):
        if budget.left() < needed or seconds <= 0:
            break
        before = budget.used()
        budget.say(f"training to a return of {target:g}, seed {seed}")
        for one, result in learned.items():
            try:
                record = problem.launch(
                    f"--seed {seed} --evaluate-every {every} {one.mode.options}", min(seconds, budget.left())
                )
                result.seconds.append(held_from(record, target, IN_A_ROW, "seconds"))
            except OutOfTime as cut:
                result.seconds.append(held_from(cut.record, target, IN_A_ROW, "seconds") if cut.record else math.inf)
                result.cut += math.isinf(result.seconds[-1])
            except Error as error:
                result.seconds.append(math.inf)
                result.failure = str(error)
        needed = 0.95 * (budget.used() - before)
    return learned
