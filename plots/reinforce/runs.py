"""Whole trainings of REINFORCE: seconds as they were, and seconds composed where only some epochs paid the step cost.

With e an epoch, s_e its seconds, n_e its steps and w_e the steps of its busiest worker, for whom the others wait:

  a_e   = s_e where the epoch did not pay, n_e (s / n of the nearest epochs that did not) where it did
  k     = sum over timed epochs of (s_e - a_e)  /  (T sum over timed epochs of w_e)
  total = sum of a_e  +  k T sum of w_e                 over all epochs

k is 1 where a step costs exactly T, and more by what waking up adds. The held-out epoch paid as well and is no part of k:
a_e + k T w_e predicts its seconds.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from prl.study.definitions import Experiment
from prl.study.kinds import RETURN, SECONDS, measures
from prl.report.records import Record, RecordSet
from plots.verdicts.rules import Family
from prl.statistics import Estimate, bootstrap, mean

_UNITS = {"ms": 1e-3, "us": 1e-6, "s": 1.0}


def step_cost_seconds(record: Record) -> float:
    """Of 'wait:291.5us'."""
    duration = record["configuration"]["step_cost"].partition(":")[2]
    unit = next((unit for unit in _UNITS if duration.endswith(unit)), "")
    return float(duration.removesuffix(unit)) * _UNITS[unit] if unit else 0.0


def epoch_seconds(record: Record) -> NDArray[np.float64]:
    return np.array([sample["total"] for sample in record["seconds"]["rounds"]], dtype=np.float64)


def training_seconds(record: Record) -> float:
    return float(epoch_seconds(record).sum())


def epoch_steps(record: Record) -> NDArray[np.float64]:
    return np.diff([0, *(point["steps"] for point in record["curve"])]).astype(np.float64)


def busiest_worker_steps(record: Record) -> NDArray[np.float64]:
    return np.array([point["busiest_worker_steps"] for point in record["curve"]], dtype=np.float64)


def training_returns(record: Record) -> list[float]:
    return [float(point["training_return"]) for point in record["curve"]]


@dataclass(frozen=True)
class Composition:
    """`factor`: k above; `predicted`: seconds of the held-out epoch over the measured ones."""

    seconds: float
    factor: float
    predicted: float


def compose(record: Record, held_out: int) -> Composition:
    """`held_out`: an epoch, from 1, that is among the record's cost rounds."""
    paid = np.array(record["configuration"]["cost_rounds"]) - 1
    seconds, steps, waited = epoch_seconds(record), epoch_steps(record), busiest_worker_steps(record)
    free = np.ones(len(seconds), dtype=bool)
    free[paid] = False
    without_cost = np.where(free, seconds, steps * np.interp(range(len(free)), np.flatnonzero(free), (seconds / steps)[free]))
    cost = step_cost_seconds(record)
    timed = paid[paid != held_out - 1]
    factor = float((seconds - without_cost)[timed].sum() / (cost * waited[timed].sum()))
    composed = without_cost + factor * cost * waited
    return Composition(float(composed.sum()), factor, float(composed[held_out - 1] / seconds[held_out - 1]))


@measures(SECONDS)
def whole_seconds(record: Record) -> float:
    """Of the whole training; composed where only some epochs paid the step cost, of which the last is held out."""
    paid = record["configuration"]["cost_rounds"]
    return compose(record, max(paid)).seconds if paid else training_seconds(record)


@measures(SECONDS)
def break_even_seconds(pool: Record, serial: Record) -> float:
    """T where seconds + T times the busiest workers' steps are equal; negative where processes are faster at once."""
    saved = busiest_worker_steps(serial).sum() - busiest_worker_steps(pool).sum()
    return float((training_seconds(pool) - training_seconds(serial)) / saved)


@measures(RETURN)
def epoch_return(record: Record, index: int = -1) -> float:
    return training_returns(record)[index]


def time_limit(cell: str) -> int:
    return 200 if "capped" in cell else 500


class Reinforce(Family):
    """The cells of REINFORCE in a set of records; names without 'reinforce.'."""

    ratio = Family.paired

    def __init__(self, records: RecordSet):
        super().__init__(records, "reinforce")

    @property
    def calibration(self) -> dict[str, Any]:
        return dict(self.records.plan.get("reinforce", {}))

    @property
    def planned_epochs(self) -> int:
        """0 in records of profiles that knew no such runs."""
        return int(self.records.plan.get("profile", {}).get("reinforce", {}).get("epochs", 0))

    @property
    def cost_seconds(self) -> float:
        return float(self.calibration["step_cost_seconds"])

    def curve(self, table: Experiment) -> tuple[str, int]:
        """The cell with the shortest episodes, and its time limit. Earlier releases had only that of 500."""
        cell = table.parameters["capped_curve" if self.exists(table.parameters["capped_curve"]) else "curve"]
        return cell, time_limit(cell)

    def epochs(self, cell: str) -> int:
        return min(len(record["curve"]) for record in self.runs(cell).values())

    def estimate(self, cell: str, quantity: Callable[[Record], float]) -> Estimate:
        """Mean over launches or seeds. The cell must have some."""
        return bootstrap([self.values(cell, quantity)], mean)


@dataclass(frozen=True)
class Trainings:
    """The timing rows of one regime: seconds of the whole training, composed where the steps cost."""

    reinforce: Reinforce
    regime: str
    held_out: int  # epoch, from 1

    def cell(self, row: str) -> str:
        return f"{self.regime}-{row}"

    def seconds(self, record: Record) -> float:
        return training_seconds(record) if self.regime == "as_is" else compose(record, self.held_out).seconds

    def held_out_error(self, row: str) -> float:
        """The median over launches, as a part of the epoch's seconds; 0 where nothing is composed."""
        if self.regime == "as_is":
            return 0.0
        runs = self.reinforce.runs(self.cell(row)).values()
        errors = [abs(compose(record, self.held_out).predicted - 1) for record in runs]
        return float(np.median(errors)) if errors else 0.0

    def total(self, row: str) -> Estimate:
        """The row must have runs."""
        total = self.reinforce.estimates.of("reinforce.training_seconds", self.cell(row))
        assert total is not None
        return total

    def speedup(self, row: str, over: str) -> Estimate | None:
        if row == over and (runs := self.reinforce.runs(self.cell(row))):
            return Estimate(1.0, 1.0, 1.0, len(runs))
        comparison = "reinforce.speedup" if over.startswith("serial") else "reinforce.gradients_speedup"
        return self.reinforce.estimates.of(comparison, self.cell(row), self.cell(over))
