"""What more environments, larger batches and stale policies do to learning. A configuration is named TASK-SETTING.

With B steps in a round and the critical batch size C (McCandlish et al., arXiv 1812.06162), a run needs

    steps(B) = fewest steps x (1 + B / C)

to its target. With W rollout workers that have a core each, and the costs of a step in a serial run, that takes

    seconds(W) = steps x (collecting / W + learning)
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product

import numpy as np
from numpy.typing import NDArray

from prl.records import Record, held_from
from prl.report.estimates.measured import Measured
from prl.report.estimates.quantities import IN_A_ROW
from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Panel, line_through, lines_figure
from prl.report.figures.drawing import BLACK, PINE, TURQUOISE
from prl.report.numbers import number, percent
from prl.report.results import StudyResults
from prl.report.tables import Cell, Row, Table
from prl.statistics import Estimate, bootstrap, median
from prl.study.kinds import SECONDS_TO_TARGET, STEPS_TO_TARGET, SUCCESS, QuantityKind, measures
from prl.study.planning.table import Values

from .common import sweep

_STEP_COSTS = {"native": "native cost", "blocking": "emulated blocking steps"}
_FEWEST_BATCHES = 3
_CANDIDATES = 1000
_RESAMPLES = 2000
# A critical size that lies this many times outside the measured ones cannot be told from zero or infinity.
_REACH = 16


def _target(record: Record) -> float:
    """The target return, which a record has only in its command."""
    words = record["command"].split()
    return float(words[words.index("--stop-at-return") + 1])


@measures(STEPS_TO_TARGET)
def steps_to_target(record: Record, in_a_row: int = IN_A_ROW) -> float:
    return held_from(record, _target(record), in_a_row, "steps")


@measures(SUCCESS)
def holds_target(record: Record) -> float:
    return float(math.isfinite(steps_to_target(record)))


@measures(QuantityKind("rounds", "seed", more_is_better=False, from_returns=True))
def rounds_to_target(record: Record, in_a_row: int) -> float:
    return steps_to_target(record, in_a_row) / int(record["configuration"]["steps_per_round"])


@measures(SECONDS_TO_TARGET)
def seconds_to_target(record: Record, in_a_row: int) -> float:
    return held_from(record, _target(record), in_a_row, "seconds")


@measures(SECONDS_TO_TARGET)
def wall_seconds_to_target(record: Record, in_a_row: int) -> float:
    """The seconds from the launch to the first of the evaluations that hold the target.

    A record has only the total time of its evaluations, so each later evaluation is subtracted with their mean.
    """
    steps = steps_to_target(record, in_a_row)
    if math.isinf(steps):
        return math.inf
    later_training = record["curve"][-1]["seconds"] - seconds_to_target(record, in_a_row)
    evaluated = [point["steps"] for point in record["curve"] if point.get("evaluation_return") is not None]
    later_evaluating = record["seconds"]["evaluate"] * sum(taken > steps for taken in evaluated) / len(evaluated)
    return float(record["wall_seconds"] - later_training - later_evaluating)


def fit_critical_batch(steps_by_batch: Mapping[int, Sequence[float]]) -> Estimate | None:
    """Fits C by least squares to the logarithms of the seeds' medians, without batches whose median seed misses."""
    if sum(np.isfinite(np.median(steps)) for steps in steps_by_batch.values()) < _FEWEST_BATCHES:
        return None
    batches = np.array(list(steps_by_batch))
    candidates = np.geomspace(batches.min() / _REACH, batches.max() * _REACH, _CANDIDATES)
    growth = np.log1p(batches[:, None] / candidates)
    answers = np.array([0, *candidates[1:-1], np.inf])

    def best_fit(*groups: NDArray[np.float64]) -> NDArray[np.float64]:
        medians = np.stack([median(group) for group in groups], axis=1)
        reached = np.isfinite(medians)
        logs = np.log(np.where(reached, medians, 1.0))
        # The mean residual is the log of the fewest steps, so the error is the sum of squares about that mean.
        sums = logs.sum(axis=1, keepdims=True) - reached @ growth
        squares = (logs**2).sum(axis=1, keepdims=True) - 2 * logs @ growth + reached @ growth**2
        errors = squares - sums**2 / np.maximum(1, reached.sum(axis=1, keepdims=True))
        return np.asarray(answers[errors.argmin(axis=1)])

    return bootstrap(list(steps_by_batch.values()), best_fit, resamples=_RESAMPLES, positive=True)


def _steps_by_batch(study: StudyResults, task: str) -> dict[int, Measured]:
    return sweep(study, "steps", f"{task}-batch-*", "steps_per_round")


def critical_batches(study: StudyResults) -> Iterator[Measured]:
    for task in study.parameters["tasks"]:
        cells = {batch: steps.subject.partition(".")[2] for batch, steps in _steps_by_batch(study, task).items()}
        if fit := fit_critical_batch({batch: study.values(cell, steps_to_target) for batch, cell in cells.items()}):
            yield study.derived("critical_batch", fit, list(cells.values()))


def largest_misfit(steps_by_batch: Mapping[int, Estimate], critical: float) -> float:
    """The factor between the fitted steps and the median that lies farthest from them."""
    residuals = []
    for batch, steps in steps_by_batch.items():
        if math.isfinite(steps.value):
            residuals.append(math.log(steps.value / (1 + batch / critical if critical else batch)))
    return float(np.exp(np.abs(np.array(residuals) - np.mean(residuals)).max()))


def projected_seconds(study: StudyResults, task: str, cost: str, serial: bool = False) -> dict[int, Measured]:
    """The seconds to the target by the number of workers. With `serial`, one thread steps all their environments."""
    collecting = study.estimate("collecting", f"{task}-round-{cost}")
    learning = study.estimate("learning", f"{task}-round-{cost}")
    if not collecting or not learning:
        return {}
    per_worker = study.runs(collecting.subject)[0]["configuration"]["environments"]
    projected = {}
    for environments, steps in sweep(study, "steps", f"{task}-batch-*", "environments").items():
        workers = environments // per_worker
        seconds = steps.scaled(1e-6 * (collecting.value / (1 if serial else workers) + learning.value))
        projected[workers] = replace(seconds, basis="projected", faults=steps.faults + collecting.faults)
    return projected


def best_workers(study: StudyResults, task: str, cost: str) -> list[Cell]:
    """The fastest number of workers, and its speedup over the fastest serial run, which may have another batch."""
    projected = projected_seconds(study, task, cost)
    seconds = {workers: time.value for workers, time in projected.items() if time.value < math.inf and not time.faults}
    if not seconds:
        return [None, None]
    best = min(seconds, key=seconds.__getitem__)
    serial = min(time.value for time in projected_seconds(study, task, cost, serial=True).values())
    return [best, number(serial / seconds[best], 2)]


def workers_table(study: StudyResults) -> Table:
    fits = {fit.cells[0]: fit for fit in study.estimates.values() if fit.estimator == "derived"}
    columns = ["task", "critical batch size, steps per round", "largest factor between a median and the fit"]
    for cost in _STEP_COSTS.values():
        columns += [f"best number of workers, {cost}", f"projected speedup, {cost}"]
    rows = []
    for task, label in study.parameters["tasks"].items():
        steps = _steps_by_batch(study, task)
        if len(steps) < 2:
            continue
        cells: list[Cell] = [label, None, None]
        if fit := fits.get(steps[min(steps)].subject):
            cells = [label, number(fit, 2), number(largest_misfit(steps, fit.value), 2)]
        for cost in _STEP_COSTS:
            cells += best_workers(study, task, cost)
        rows.append(Row(cells))
    return Table("", columns, rows)


def projection_table(study: StudyResults) -> Table:
    """Projected seconds beside those of whole runs with the same seeds."""
    rows = []
    for cost, (task, label) in product(_STEP_COSTS, study.parameters["tasks"].items()):
        projected = projected_seconds(study, task, cost)
        for workers, measured in sweep(study, "seconds", f"{task}-{cost}-*", "workers").items():
            if workers not in projected or projected[workers].n != measured.n or math.isinf(measured.value):
                continue
            pairs = zip(study.runs(measured.subject), study.runs(projected[workers].subject), strict=True)
            identical = sum(run["parameters_digest"] == serial["parameters_digest"] for run, serial in pairs)
            times: list[Cell] = [projected[workers], measured, percent(projected[workers].value / measured.value - 1)]
            rows.append(Row([label, _STEP_COSTS[cost], workers, *times, measured.n, identical]))
    columns = ["task", "steps", "workers", "projected seconds", "measured seconds", "error", "seeds"]
    return Table("", [*columns, "seeds bitwise identical to the serial run"], rows)


def _steps_ratios(study: StudyResults, setting: str, baseline: str) -> dict[str, Measured]:
    """The ratios of the steps to the target, by the label of their task."""
    ratios = {}
    for task, label in study.parameters["tasks"].items():
        if ratio := study.by_id(f"steps_ratio:{task}-{setting}/{task}-{baseline}"):
            ratios[label] = ratio
    return ratios


def ratio_table(study: StudyResults, labels: Mapping[str, str], baseline: str) -> Table:
    """A row for each setting in `labels`, and a column for each task that ran."""
    tasks = study.parameters["tasks"].values()
    rows = []
    for setting, label in labels.items():
        if ratios := _steps_ratios(study, setting, baseline):
            rows.append(Row([label, *(number(ratios.get(task), 2) for task in tasks)]))
    return Table("", ["setting", *tasks], rows).without_empty_columns()


def papers_table(study: StudyResults) -> Table:
    rows = []
    for paper in study.parameters["papers"]:
        ratios = _steps_ratios(study, *paper["ratio"])
        agree = [task for task, ratio in ratios.items() if ratio.high < paper["below"] and not ratio.caveat]
        disagree = [task for task, ratio in ratios.items() if ratio.low > paper["below"] and not ratio.caveat]
        undecided = [task for task in ratios if task not in agree + disagree]
        if ratios:
            outcomes = ["; ".join(tasks) or None for tasks in (agree, disagree, undecided)]
            rows.append(Row([paper["source"], paper["finding"], paper["test"], *outcomes]))
    return Table("", ["source", "its finding", "our test", "agrees", "disagrees", "undecided"], rows)


def setting_rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    """A row for each learning run, with its configuration."""
    for steps in study.estimates.values():
        if steps.comparison == f"{study.name}.steps":
            run = study.runs(steps.subject)[0]
            yield run["configuration"] | {"cell": steps.subject.partition(".")[2], "target": f"{_target(run):g}"}


def seconds_figure(study: StudyResults) -> Canvas | None:
    tasks = {task: label for task, label in study.parameters["tasks"].items() if study.runs(f"{task}-round-native")}
    axes = {"xlabel": "workers; the batch grows too", "ylabel": "seconds to the target", "xscale": "log"}
    ticks = [1, 4, 16, 64, 256]
    panels = []
    for cost, task in product(_STEP_COSTS, tasks):
        serial = projected_seconds(study, task, cost, serial=True)
        parallel = projected_seconds(study, task, cost)
        measured = sweep(study, "seconds", f"{task}-{cost}-*", "workers")
        lines = [
            replace(line_through("serial run with the same batch, projected", BLACK, serial, "s-"), band=None),
            line_through("workers with a core each, projected", TURQUOISE, parallel, ".--", bars=True),
            replace(line_through("workers, measured in whole runs", PINE, measured, "x"), band=None),
        ]
        title = f"{tasks[task]}:\n{_STEP_COSTS[cost]}"
        panels.append(Panel(lines, None, title=title, **axes, yscale="log", xticks=ticks, xlim=(0.75, 330)))
    return lines_figure(panels, rows=len(_STEP_COSTS)) if panels else None
