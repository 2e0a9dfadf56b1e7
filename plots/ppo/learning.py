"""Learning curves, steps to a threshold and final returns. A replicate is a seed."""

from __future__ import annotations

import math
from dataclasses import dataclass

from prl.study.quantities import evaluation_returns, evaluation_steps
from prl.report.records import Record
from plots.render.formats import NOTHING, NO_ESTIMATE, censored, censored_interval
from plots.verdicts import judge_effect as judge_effect
from plots.verdicts.rules import Curve, Family, curve_of, steps_to
from prl.records import held_from as held_from
from prl.statistics import Estimate, Statistic, bootstrap, interquartile_mean

HELD = 0


@dataclass(frozen=True)
class Crossing:
    """Steps until a return is touched or held: median over seeds, infinity where a seed never does."""

    steps: Estimate
    reached: int
    budget: int


def evaluations(record: Record) -> list[tuple[int, float]]:
    """(steps, mean return) of every evaluation of the run."""
    return list(zip(evaluation_steps(record), evaluation_returns(record), strict=True))


def budget(record: Record) -> int:
    return int(record["counts"]["environment_steps"])


def curve_over_seeds(runs: list[dict[int, float]], statistic: Statistic) -> Curve:
    """At the steps for which all runs have a return."""
    steps = sorted(set.intersection(*map(set, runs)))
    return curve_of(steps, [bootstrap([[run[at] for run in runs]], statistic) for at in steps])


class Learning(Family):
    """The learning cells; named in full."""

    @property
    def optimum(self) -> dict[str, float] | None:
        """Pendulum-v1's best possible `mean_return`, and its `error`."""
        return self.records.optimum["extrapolated"] if self.records.optimum else None

    def crossing(self, cell: str, threshold: float, in_a_row: int = 1) -> Crossing:
        """By default the first touch; `in_a_row` HELD takes the records' method."""
        runs = self.seeds(cell)
        steps = [steps_to(record, threshold, in_a_row or self.records.method.in_a_row) for record in runs]
        arguments = {"in_a_row": in_a_row} if in_a_row else {}
        median_steps = self.estimates.of("ppo.steps_to_target", cell, target=threshold, **arguments)
        if median_steps is None:
            raise ValueError(f"{cell} has no runs")
        return Crossing(median_steps, sum(map(math.isfinite, steps)), min(map(budget, runs)))

    def steps_cells(self, cell: str, threshold: float, in_a_row: int) -> tuple[str, str, str]:
        """The median steps of crossing(), their interval and the number of seeds."""
        if not self.seeds(cell):
            return NO_ESTIMATE
        found = self.crossing(cell, threshold, in_a_row)
        return censored(found.steps.value, found.budget), censored_interval(found.steps, found.budget), str(found.steps.n)

    def held_cell(self, cell: str, threshold: float) -> str:
        """How many seeds held the threshold, and of how many."""
        return f"{self.crossing(cell, threshold, HELD).reached}/{len(self.seeds(cell))}" if self.seeds(cell) else NOTHING

    def steps_range(self, cell: str, threshold: float) -> tuple[float, float]:
        """The steps until the threshold is held, of the quickest seed and of the slowest."""
        steps = [steps_to(record, threshold, self.records.method.in_a_row) for record in self.seeds(cell)]
        return min(steps), max(steps)

    def restricted_steps(self, cell: str, threshold: float, in_a_row: int = 1) -> list[float]:
        """Steps to the threshold as crossing() counts them, the whole budget for a seed that never gets there."""
        in_a_row = in_a_row or self.records.method.in_a_row
        return [min(steps_to(record, threshold, in_a_row), float(budget(record))) for record in self.seeds(cell)]

    def final_return(self, cell: str) -> Estimate:
        return self.estimates.of("ppo.final_return", cell) or Estimate(math.nan, math.nan, math.nan, 0)

    def final_episodes(self, cell: str) -> int:
        return sum(int(record["final_evaluation"]["episodes"]) for record in self.seeds(cell))

    def curve(self, cell: str) -> Curve | None:
        """At the evaluations that all seeds have."""
        runs = [dict(evaluations(record)) for record in self.seeds(cell)]
        return curve_over_seeds(runs, interquartile_mean) if runs else None
