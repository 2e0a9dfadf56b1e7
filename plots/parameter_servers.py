"""How a server's Q table approaches the optimal values Q*, and what a server of networks costs."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from itertools import cycle

import numpy as np
from numpy.typing import NDArray

from prl.records import Record
from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import OTHER_COLOURS
from prl.report.learning import staleness
from prl.report.results import StudyResults
from prl.study import kinds
from prl.study.kinds import QuantityKind, measures
from prl.study.quantities import evaluation_returns

from .common import per_worker, steps_taken

_FIT_FROM = 1 / 20  # of the run's updates
_FIT_POINTS = 20
_DRAWN_POINTS = 120
_AXIS_LABELS = {
    "steps": "transitions of all workers",
    "changes": "changes of the server's table",
    "kilobytes": "kilobytes between workers and server",
    "seconds": "seconds at native cost",
}


@measures(kinds.STEPS)
def transitions_to(record: Record, part: float) -> float:
    """The transitions until the error is at most `part` of the largest |Q*|, or infinity if it never is."""
    limit = part * record["optimum"]["largest_value"]
    return next((float(point["steps"]) for point in record["curve"] if point["error"] <= limit), math.inf)


@measures(kinds.SECONDS_TO_TARGET)
def seconds_to(record: Record, part: float) -> float:
    """A run that misses the error counts with all its seconds."""
    steps = min(transitions_to(record, part), record["curve"][-1]["steps"])
    return next(float(point["seconds"]) for point in record["curve"] if point["steps"] >= steps)


def _changes(record: Record) -> float:
    """The changes of the learned table: averages, merges or single updates."""
    return float(record["counts"]["merges"] or record["counts"]["updates"])


@measures(kinds.COUNT)
def changes_to(record: Record, part: float) -> float:
    return transitions_to(record, part) * _changes(record) / steps_taken(record)


@measures(kinds.STEPS)
def transitions_per_worker(record: Record, part: float) -> float:
    return per_worker(record, transitions_to(record, part))


@measures(QuantityKind("0 or 1", "seed", more_is_better=True))
def reaches(record: Record, part: float) -> float:
    return float(math.isfinite(transitions_to(record, part)))


def _curve(record: Record, key: str) -> NDArray[np.float64]:
    """The curve's values of a key. Changes and kilobytes are taken to grow evenly with the steps."""
    totals = {"changes": _changes(record), "kilobytes": record["counts"].get("server_bytes", 0) / 1e3}
    if key in totals:
        return np.asarray(_curve(record, "steps") * totals[key] / steps_taken(record))
    return np.array([point[key] for point in record["curve"]], dtype=np.float64)


def _fitted(record: Record) -> tuple[float, NDArray[np.float64]]:
    """The slope and the residuals of log10 error over log10 updates, at evenly spaced places on that axis."""
    steps = _curve(record, "steps")
    wanted = np.geomspace(_FIT_FROM * steps[-1], steps[-1], _FIT_POINTS)
    places = np.unique([int(np.argmin(np.abs(steps - place))) for place in wanted])
    x = np.log10(steps[places])
    y = np.log10(_curve(record, "error")[places])
    slope, start = np.polyfit(x, y, 1)
    return float(slope), y - (slope * x + start)


@measures(QuantityKind("exponent", "seed", more_is_better=False))
def slope(record: Record) -> float:
    return _fitted(record)[0]


@measures(kinds.DEVIATION)
def oscillation(record: Record) -> float:
    return float(np.std(_fitted(record)[1], ddof=2))


@measures(kinds.DEVIATION)
def drawdown(record: Record) -> float:
    """The mean share by which an evaluation lies below the best one so far. Returns must be positive."""
    returns = np.array(evaluation_returns(record))
    return float(np.mean(1 - returns / np.maximum.accumulate(returns)))


@measures(kinds.SPEED)
def rate_with_cores(record: Record) -> float:
    return math.nan if record["oversubscribed"] else float(record["updates_per_second"])


@measures(kinds.BYTES)
def bytes_per_update(record: Record) -> float:
    return float(record["counts"]["server_bytes"] / record["counts"]["updates"])


@measures(kinds.LAG)
def merge_lag(record: Record) -> float:
    merges = record["configuration"]["agreement"] == "server" and record["configuration"]["schedule"] != "lock-step"
    return float(record["lag"]["mean"]) if merges else math.nan


def _server_traffic(record: Record, key: str) -> float:
    return float(record["communication"]["weights"][key] + record["communication"]["gradients"][key])


@measures(kinds.BYTES)
def bytes_per_segment(record: Record) -> float:
    return _server_traffic(record, "bytes") / sum(int(entry["segments"]) for entry in record["staleness"])


@measures(kinds.LAG)
def mean_lag(record: Record) -> float:
    return staleness([record]).mean if record["staleness"] else math.nan


@measures(kinds.TIME_SHARE)
def share_at_server(record: Record) -> float:
    seconds = float(record["seconds"]["collect"] + record["seconds"]["learn"])
    return _server_traffic(record, "transfer_seconds") / seconds


def _error_line(runs: Sequence[Record], axis: str, label: str, colour: str) -> Line:
    """The median and the range of the seeds, at points that all of them have."""
    count = min(len(run["curve"]) for run in runs)
    points = np.unique(np.geomspace(1, count, _DRAWN_POINTS).round().astype(int)) - 1
    errors = [100 * _curve(run, "error")[points] / run["optimum"]["largest_value"] for run in runs]
    lowest, median, highest = np.quantile(errors, [0, 0.5, 1], axis=0)
    places = np.median([_curve(run, axis)[points] for run in runs], axis=0)
    return Line(label, colour, places, median, band=(lowest, highest))


def error_curves(
    study: StudyResults, labels: Mapping[str, str], axes: Sequence[str], prefixes: Mapping[str, str]
) -> Canvas | None:
    """A panel for each axis and each prefix, which maps to its title. A line's cell is the prefix and a label's key."""
    settings = {"xscale": "log", "yscale": "log", "ylabel": "error, % of the largest |Q*|"}
    panels = []
    for prefix, title in prefixes.items():
        for axis in axes:
            lines = []
            for (cell, label), colour in zip(labels.items(), cycle(OTHER_COLOURS)):
                if runs := study.runs(prefix + cell):
                    lines.append(_error_line(runs, axis, label, colour))
            if lines:
                panels.append(Panel(lines, None, title=title, xlabel=_AXIS_LABELS[axis], **settings))
    return lines_figure(panels) if panels else None
