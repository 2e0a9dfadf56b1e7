"""The figures of the PPO study."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Line, Panel, line_through, lines_figure
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS, SALMON, SLATE
from prl.report.figures.stacked_bars import Bars, bars_figure
from prl.report.learning import learning_curve
from prl.report.results import StudyResults
from prl.study.documents import load_documents

from .audit import reported_speedups
from .details import timed_rows
from .reported import STEPS, has_cores
from .timing import phase_seconds

_WORKERS = (2, 4, 8, 16)
_CURVE_POINTS = 30
# Each program's label, colour and marker. The markers are hollow and differ, so that equal points stay visible.
_PROGRAMS = {
    "torch-ray": ("our reconstruction", MODE_COLOURS["PyTorch"], "s-"),
    "mpi": ("prl, MPI ranks", MODE_COLOURS["MPI"], "o-"),
    "link": ("prl, MPI ranks behind a link of 1 Gb/s", MODE_COLOURS["all-reduce"], "^-"),
}


def _lines(study: StudyResults, regime: str, comparison: str, scale: float) -> Iterator[Line]:
    for program, (label, colour, form) in _PROGRAMS.items():
        points = {}
        for workers in _WORKERS:
            cell = f"{regime}.{program}-{workers}"
            if has_cores(study, cell) and (estimate := study.estimate(comparison, cell)):
                points[workers] = estimate.scaled(scale)
        if len(points) > 1:
            yield line_through(label, colour, points, form, bars=True, hollow=True)


def _by_workers(study: StudyResults, comparison: str, scale: float, given: list[Line], axis: str) -> Canvas | None:
    """A panel for each kind of steps with which several numbers of workers had enough cores."""
    panels = []
    for regime, steps in STEPS.items():
        if lines := list(_lines(study, regime, comparison, scale)):
            title = f"{steps} steps" if regime == "as_is" else f"{steps} steps (emulated)"
            panels.append(
                Panel([*given, *lines], title=title, xlabel="workers", ylabel=axis, xscale="log", yscale="log")
            )
    if not panels:
        return None
    canvas = lines_figure(panels)
    for axes in canvas.panels:
        axes.set_xticks(_WORKERS, map(str, _WORKERS))
        for line in axes.lines:
            line.set_markerfacecolor("none")
    return canvas


def speedup_figure(study: StudyResults) -> Canvas | None:
    reported = reported_speedups()
    ideal = Line("ideal", GREY, _WORKERS, _WORKERS, ":")
    theirs = Line("reported", BLACK, list(reported), list(reported.values()), "x--")
    return _by_workers(study, "speedup", 1, [ideal, theirs], "speedup over one process")


def communication_figure(study: StudyResults) -> Canvas | None:
    share = 100 * load_documents().tables["D4.communication"]["total_share"]
    theirs = Line("reported, for an unnamed number of workers", BLACK, _WORKERS, [share] * len(_WORKERS), "--")
    return _by_workers(study, "transfer_share", 100, [theirs], "transfers, % of a round")


def learning_figure(study: StudyResults) -> Canvas | None:
    panels = []
    for initialisation in study.parameters["initialisations"]:
        lines = []
        for count, label, colour in ((1, "1 environment", SLATE), (4, "4 environments", SALMON)):
            if runs := study.runs(f"{initialisation['cells']}-n{count}"):
                lines.append(line_through(label, colour, learning_curve(runs, "steps", _CURVE_POINTS), "-"))
        if lines:
            axes = {"xlabel": "environment steps", "ylabel": "evaluation return"}
            panels.append(Panel(lines, study.parameters["target"], title=initialisation["label"], **axes))
    return lines_figure(panels) if panels else None


def phases_figure(study: StudyResults) -> Canvas | None:
    rows = list(timed_rows(study, study.parameters | {"modes": ["serial", "threads*", "processes*", "mpi*"]}))
    panels: dict[str, Bars] = {}
    for steps in STEPS.values():
        labels = []
        parts: dict[str, list[float]] = {}
        for row in (row for row in rows if row["steps"] == steps and has_cores(study, row["cell"])):
            labels.append(row["mode"] if row["workers"] == 1 else f"{row['workers']} {row['mode']}")
            phases = [phase_seconds(run) for run in study.runs(row["cell"])]
            for phase in phases[0]:
                parts.setdefault(phase, []).append(1e6 * float(np.mean([of_run[phase] for of_run in phases])))
        if labels:
            panels[f"{steps} steps"] = (labels, parts)
    return bars_figure(panels, "microseconds for each environment step") if panels else None
