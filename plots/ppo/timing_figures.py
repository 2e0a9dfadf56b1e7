"""Speedup, communication share and time by phase."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from dataclasses import replace

from prl.study.definitions import REGIMES, Experiment
from prl.study.documents import Documents
from prl.report.estimates.measured import Measured
from prl.report.figures.curves import Line, Panel, lines_figure, line_through
from prl.report.figures.stacked_bars import bars_figure
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from plots.render.formats import number
from plots.ppo.timing import Timing, phases, rate
from plots.tables.host_column import hosts_suffix

TITLES = {"as_is": "native cost", "busy": "emulated CPU-bound steps", "wait": "emulated blocking steps"}
_CAPTION = (
    "Bars are 95 % intervals, and the axis is logarithmic. Workers outnumber the cores only where steps sleep. "
    "Blocking steps sleep, and CPU-bound steps compute. Points are shifted slightly sideways."
)
_PHASES = ("collect", "learn", "wait", "transfer")
_WORKERS = (2, 4, 8, 16)
_Series = Sequence[tuple[str, str, str, str, str]]  # label, comparison, pattern of the cells, mode and line format
_SPEEDUPS = (
    ("PyTorch: Ray actors", "ppo.speedup", "torch-ray-{}", "PyTorch", "^-"),
    ("PyTorch: vector processes", "ppo.speedup", "torch-parallel-{}", "PyTorch", "s:"),
    ("prl: MPI", "ppo.speedup", "mpi-{}", "MPI", "o-"),
    ("prl: MPI, all-reduce", "ppo.speedup", "mpi-{}-split", "all-reduce", "P-"),
    ("prl: processes", "ppo.speedup", "processes-{}", "processes", "s-"),
    ("prl: threads", "ppo.speedup", "threads-{}", "threads", "v-"),
)
_SHARES = (
    ("weights, Ray", "ppo.weights_share", "torch-ray-{}", "PyTorch", "o-"),
    ("weights, prl's MPI", "ppo.weights_share", "mpi-{}", "MPI", "o-"),
    ("trajectories, Ray", "ppo.trajectories_share", "torch-ray-{}", "PyTorch", "^:"),
    ("trajectories, prl's MPI", "ppo.trajectories_share", "mpi-{}", "MPI", "^:"),
)


def _points(timing: Timing, comparison: str, pattern: str) -> dict[int, Measured]:
    """By number of workers, without oversubscribed runs and failed checks."""
    found = {workers: timing.estimates.of(comparison, pattern.format(workers)) for workers in _WORKERS}
    sound = {workers: point for workers, point in found.items() if point and not point.faults}
    return {workers: point for workers, point in sound.items() if not timing.oversubscribed(pattern.format(workers))}


def _lines(timing: Timing, series: _Series, scale: float) -> list[Line]:
    lines = []
    for index, (label, comparison, pattern, mode, form) in enumerate(series):
        if points := _points(timing, comparison, pattern):
            # Series stand a little apart, so that equal values stay visible.
            shift = 1.04 ** (index - (len(series) - 1) / 2)
            shifted = {shift * workers: point.scaled(scale) for workers, point in points.items()}
            label += hosts_suffix(timing.hosts(pattern.format(workers)) for workers in points)
            lines.append(line_through(label, MODE_COLOURS[mode], shifted, form, bars=True))
    return lines


def _two_workers_panel(timings: Sequence[Timing], series: _Series, reported: list[Line], scale: float, quantity: str) -> Panel:
    """Compares the kinds of step with two workers. A reported value is a level across all of them."""
    edges = (-0.5, len(timings) - 0.5)
    lines = [replace(line, x=edges, y=[line.y[0]] * 2) for line in reported if line.x[0] == 2]
    for index, (label, comparison, pattern, mode, form) in enumerate(series):
        shift = 0.1 * (index - (len(series) - 1) / 2)
        for place, timing in enumerate(timings):
            if point := _points(timing, comparison, pattern).get(2):
                name = label + hosts_suffix([timing.hosts(pattern.format(2))])
                lines.append(line_through(name, MODE_COLOURS[mode], {place + shift: point.scaled(scale)}, form, bars=True))
    kinds = [textwrap.fill(TITLES[timing.regime], 10) for timing in timings]
    across = {"xlim": edges, "xticks": range(len(kinds)), "xticklabels": kinds}
    # With a label of its own, the panel does not share the far longer axis of 16 workers.
    return Panel(lines, title="2 workers, by kind of step", ylabel=f"{quantity}, 2 workers", yscale="log", **across)


def _by_workers(name: str, records: RecordSet, series: _Series, reported: list[Line], quantity: str) -> Figure | None:
    """A panel for each regime with more than two workers, and one for the rest. A `quantity` with % is that of a share."""
    across = {"xlabel": f"workers (this host has {records.usable_cores} cores)", "xscale": "log", "xticks": _WORKERS}
    scale = 100 if "%" in quantity else 1
    measured = []
    panels = []
    for regime in REGIMES:
        timing = Timing(records, regime)
        counts = {workers for _, comparison, pattern, _, _ in series for workers in _points(timing, comparison, pattern)}
        if counts:
            measured.append(timing)
        if counts - {2}:
            lines = reported + _lines(timing, series, scale)
            panels.append(Panel(lines, title=TITLES[regime], ylabel=quantity, yscale="log", **across))
    if len(panels) < len(measured):
        panels.insert(0, _two_workers_panel(measured, series, reported, scale, quantity))
    return lines_figure(name, "", panels, _CAPTION, f"{name.capitalize()} by workers", narrow=True) if panels else None


def speedup_figure(documents: Documents, records: RecordSet) -> Figure | None:
    distributed = {row["workers"]: row["speedup"] for row in documents.rows("D4.scaling") if row["workers"] > 1}
    parallel = {row["workers"]: row["speedup"] for row in documents.rows("D4.speed") if "parallel" in row["configuration"]}
    forms = (("reported: distributed PPO", "x--", distributed), ("reported: parallel PPO", "+", parallel))
    reported = [Line(label, GREY, list(points), list(points.values()), form) for label, form, points in forms]
    ideal = Line("ideal", BLACK, _WORKERS, _WORKERS, ":")
    return _by_workers("speedup", records, _SPEEDUPS, [ideal, *reported], "speedup over the program's\nown single process")


def communication_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    reported = []
    for row, purpose, form in zip(documents.rows(experiment.id), ("weights", "trajectories"), ("x--", "+:"), strict=True):
        shares = [100 * row["share_of_total"]] * len(_WORKERS)
        reported.append(Line(f"{purpose}, reported (workers not stated)", GREY, _WORKERS, shares, form))
    return _by_workers("communication", records, _SHARES, reported, "transfers without waiting,\n% of a round")


def _phase_label(timing: Timing, label: str, cell: str) -> str:
    caveat = " (too few cores)" if timing.oversubscribed(cell) else ""
    return f"{label}, W = {timing.workers(cell)}{caveat}: {number(timing.typical(cell, rate))} steps/s"


def _phase_percent(timing: Timing, cell: str, phase: str) -> float:
    launches = [phases(record) for record in timing.launches(cell).values()]
    return 100 * sum(getattr(launch, phase) for launch in launches) / sum(launch.total for launch in launches)


def phase_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    panels = {}
    for regime in REGIMES:
        timing = Timing(records, regime)
        if rows := [row for row in experiment.rows if regime in row.regimes and timing.launches(row.cell)]:
            parts = {phase: [_phase_percent(timing, row.cell, phase) for row in rows] for phase in _PHASES}
            panels[TITLES[regime]] = [_phase_label(timing, row.label, row.cell) for row in rows], parts
    unit = "mean % of a round on rank 0, with W workers"
    caption = "Collecting includes the step cost."
    return bars_figure("phases", panels, unit, caption, "Phases of a round") if panels else None
