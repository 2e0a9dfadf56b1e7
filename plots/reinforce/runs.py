"""Whole trainings of REINFORCE: seconds as they were, and seconds composed where only some epochs paid the step cost.

With e an epoch, s_e its seconds, n_e its steps and w_e the steps of its busiest worker, for whom the others wait:

  a_e   = s_e where the epoch did not pay, n_e (s / n of the nearest epochs that did not) where it did
  k     = sum over timed epochs of (s_e - a_e)  /  (T sum over timed epochs of w_e)
  total = sum of a_e  +  k T sum of w_e                 over all epochs

k is 1 where a step costs exactly T, and more by what waking up adds. The held-out epoch paid as well and is no part of k:
a_e + k T w_e predicts its seconds."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from prl.report.records import Record
from prl.study.kinds import RETURN, SECONDS, measures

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
