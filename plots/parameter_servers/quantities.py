"""What a record says of how a server's table approaches Q*: passages, slopes, oscillation; and a Q network's drawdown."""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray

from prl.report.records import Record
from prl.study.kinds import COUNT, DEVIATION, SECONDS_TO_TARGET, STEPS, QuantityKind, measures
from prl.study.quantities import evaluation_returns

from ..common import per_worker

_FIT_FROM = 1 / 20  # of the run's updates
_FIT_POINTS = 20


@measures(STEPS)
def transitions_to(record: Record, part: float) -> float:
    """Until ||Q - Q*|| is at most `part` of the largest |Q*|, at a look; infinity where it never was."""
    line = part * float(record["optimum"]["largest_value"])
    return next((float(point["steps"]) for point in record["curve"] if point["error"] <= line), math.inf)


@measures(SECONDS_TO_TARGET)
def seconds_to(record: Record, part: float) -> float:
    """The seconds of learning until the same error. A run that never has it counts with all its seconds."""
    steps = min(transitions_to(record, part), record["curve"][-1]["steps"])
    return next(float(point["seconds"]) for point in record["curve"] if point["steps"] >= steps)


def changes_of(record: Record) -> float:
    """The changes of the table that is learned: meetings, merges, or single updates."""
    return float(record["counts"]["merges"] or record["counts"]["updates"])


@measures(COUNT)
def changes_to(record: Record, part: float) -> float:
    return transitions_to(record, part) * changes_of(record) / float(record["counts"]["environment_steps"])


@measures(STEPS)
def transitions_per_worker(record: Record, part: float) -> float:
    return per_worker(record, transitions_to(record, part))


@measures(QuantityKind("0 or 1", "seed", more_is_better=True))
def reaches(record: Record, part: float) -> float:
    return float(math.isfinite(transitions_to(record, part)))


def _fitted(record: Record) -> tuple[float, NDArray[np.float64]]:
    """Slope of log10 error over log10 updates, and what is left of the error beside the line, at places evenly apart on
    the logarithmic axis."""
    steps = np.array([point["steps"] for point in record["curve"]], dtype=np.float64)
    error = np.array([point["error"] for point in record["curve"]], dtype=np.float64)
    wanted = np.geomspace(_FIT_FROM * steps[-1], steps[-1], _FIT_POINTS)
    places = np.unique([int(np.argmin(np.abs(steps - place))) for place in wanted])
    x, y = np.log10(steps[places]), np.log10(error[places])
    slope, start = np.polyfit(x, y, 1)
    return float(slope), y - (slope * x + start)


@measures(QuantityKind("exponent", "seed", more_is_better=False))
def slope(record: Record) -> float:
    return _fitted(record)[0]


@measures(DEVIATION)
def oscillation(record: Record) -> float:
    """Standard deviation of log10 error about its line."""
    return float(np.std(_fitted(record)[1], ddof=2))


@measures(DEVIATION)
def drawdown(record: Record) -> float:
    """The mean share by which an evaluation lies below the best one so far. Returns must be positive."""
    returns = np.array(evaluation_returns(record))
    return float(np.mean(1 - returns / np.maximum.accumulate(returns)))
