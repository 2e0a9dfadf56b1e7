"""The quantities, columns and figures that several studies name."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping
from functools import partial

import numpy as np

from prl.records import Record, held_from
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Line, Panel, line_through, lines_figure
from prl.report.figures.drawing import SLATE
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.learning import learning_curve, staleness
from prl.report.results import StudyResults
from prl.report.tables import Table, number_in
from prl.study.kinds import RETURN, SECONDS_TO_TARGET, STEPS, STEPS_TO_TARGET, SUCCESS, measures
from prl.study.planning.table import Values
from prl.study.quantities import QUANTITIES, evaluation_returns

_CURVE_POINTS = 40
_PANELS_ACROSS = 3
_FAINT = "#d5dade"


@measures(STEPS)
def steps_taken(record: Record) -> float:
    return float(record["counts"]["environment_steps"])


@measures(SECONDS_TO_TARGET)
def restricted_seconds_to_target(record: Record, target: float, in_a_row: int) -> float:
    """A seed that misses the target counts with its whole run."""
    return min(held_from(record, target, in_a_row, "seconds"), float(record["curve"][-1]["seconds"]))


def per_worker(record: Record, steps: float) -> float:
    """A worker's part of the steps, capped at the planned ones, so that two runs that miss the target tie."""
    configuration = record["configuration"]
    planned = configuration.get("steps") or steps_taken(record)
    return float(min(steps, planned) / configuration["workers"])


@measures(STEPS_TO_TARGET)
def steps_per_worker(record: Record, target: float, in_a_row: int) -> float:
    return per_worker(record, held_from(record, target, in_a_row, "steps"))


@measures(RETURN)
def mean_over_run(record: Record) -> float:
    """The mean of all evaluations' returns, which is the area under the learning curve."""
    return float(np.mean(evaluation_returns(record)))


def first_episode_steps(record: Record, above: float) -> float:
    """The steps until a training episode returned more: infinite if none did, and NaN if the record does not say."""
    first = record.get("first_episode_above")
    if first is None or first["return"] != above:
        return math.nan
    return math.inf if first["steps"] is None else float(first["steps"])


@measures(SUCCESS)
def has_episode_above(record: Record, above: float) -> float:
    steps = first_episode_steps(record, above)
    return steps if math.isnan(steps) else float(math.isfinite(steps))


def _best_training_return(record: Record) -> float:
    returns = [point["training_return"] for point in record["curve"] if point["training_return"] is not None]
    return float(max(returns, default=math.nan))


def _at_target(comparison: str, study: StudyResults, row: Values) -> Measured | None:
    """The study's comparison for the row's own target, since tasks have different ones."""
    return study.estimate(comparison, row["cell"], target=row["threshold_return"])


def _extreme(
    pick: Callable[[list[float]], float], quantity: Callable[[Record], float], study: StudyResults, row: Values
) -> float:
    return pick(study.values(row["cell"], quantity))


def _lag_quantile(probability: float, study: StudyResults, row: Values) -> int | None:
    lags = staleness(study.runs(row["cell"]))
    return lags.quantile(probability) if lags.lags else None


def mean_lag(study: StudyResults, row: Values) -> float | None:
    lags = staleness(study.runs(row["cell"]))
    return lags.mean if lags.lags else None


held = partial(_at_target, "held")
steps_to_target = partial(_at_target, "steps_to_target")
seconds_to_target = partial(_at_target, "seconds_to_target")
ends_at_target = partial(_at_target, "ends_at_target")
worst_return = partial(_extreme, min, QUANTITIES["final_return"])
best_return = partial(_extreme, max, QUANTITIES["final_return"])
best_round = partial(_extreme, max, _best_training_return)
median_lag = partial(_lag_quantile, 0.5)
high_lag = partial(_lag_quantile, 0.95)
largest_lag = partial(_lag_quantile, 1.0)


def curve_panels(study: StudyResults, labels: Mapping[str, str], axis: str, target: float) -> Canvas | None:
    """A learning curve for each configuration in `labels`, with the others faint behind it."""
    curves = {cell: learning_curve(study.runs(cell), axis, _CURVE_POINTS) for cell in labels if study.runs(cell)}
    if not curves:
        return None
    unit = "environment steps" if axis == "steps" else "training seconds"
    settings = {"xlabel": f"{unit} (logarithmic)", "xscale": "log", "ylabel": "evaluation return"}
    others = []
    for curve in curves.values():
        others.append(Line("the other panels", _FAINT, list(curve), [point.value for point in curve.values()]))
    panels = []
    for cell, curve in curves.items():
        panels.append(Panel([*others, line_through("", SLATE, curve, "-")], target, title=labels[cell], **settings))
    return lines_figure(panels, rows=math.ceil(len(panels) / _PANELS_ACROSS))


def column_dots(
    study: StudyResults, table: str, column: str, axis: str = "", mark: float | None = None
) -> Canvas | None:
    """A dot with its interval for each row of a table's column. The texts before the first number label it."""
    found = study.item(table)
    if not isinstance(found, Table):
        return None
    dots = []
    for row, cell in zip(found.measured, found.column(column), strict=True):
        number = number_in(cell)
        if number is not None and number.estimate:
            first_number = next(index for index, other in enumerate(row.cells) if number_in(other) is not None)
            label = ", ".join(str(text) for text in row.cells[:first_number] if text)
            dots.append(Dot(label, number.estimate.scaled(number.scale)))
    return dots_figure({("", ""): dots}, f"{axis or column}\n(lines show 95 % intervals)", mark) if dots else None
