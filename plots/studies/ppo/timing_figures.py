"""Speedup, communication share and time by phase."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes

from experiments.criteria.definitions import REGIMES, Experiment
from experiments.criteria.documents import Documents
from plots.estimates.measured import Measured
from plots.figures.drawing import BLACK, BLUE, GREEN, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.render.formats import number
from plots.studies.ppo.timing import Timing, phases, rate
from plots.tables.host_column import hosts_suffix

TITLES = {"as_is": "native cost", "busy": "emulated CPU-bound steps", "wait": "emulated blocking steps"}
_CAVEAT = "Bars are 95 % intervals. Workers that compute are shown only with a core each; workers that block share cores."
_WORKERS = (2, 4, 8, 16)
_Series = Sequence[tuple[str, str, str, str, str]]  # label, comparison, pattern of the cells, colour and marker
_Reported = Sequence[tuple[str, dict[int, float], str]]  # label, values by workers, and colour
_SPEEDUPS = (
    ("PyTorch: Ray actors", "ppo.speedup", "torch-ray-{}", ORANGE, "^"),
    ("PyTorch: vector processes", "ppo.speedup", "torch-parallel-{}", SKY, "^"),
    ("prl: MPI", "ppo.speedup", "mpi-{}", VERMILION, "o"),
    ("prl: MPI, all-reduce", "ppo.speedup", "mpi-{}-split", PURPLE, "o"),
    ("prl: processes", "ppo.speedup", "processes-{}", BLUE, "o"),
    ("prl: threads", "ppo.speedup", "threads-{}", GREEN, "o"),
)
_SHARES = (
    ("weights, Ray", "ppo.weights_share", "torch-ray-{}", BLUE, "^"),
    ("weights, prl's MPI", "ppo.weights_share", "mpi-{}", BLUE, "o"),
    ("trajectories, Ray", "ppo.trajectories_share", "torch-ray-{}", VERMILION, "^"),
    ("trajectories, prl's MPI", "ppo.trajectories_share", "mpi-{}", VERMILION, "o"),
)


def _points(timing: Timing, comparison: str, pattern: str) -> dict[int, Measured]:
    """By number of workers, without oversubscribed runs and failed checks."""
    found = {workers: timing.estimates.of(comparison, pattern.format(workers)) for workers in _WORKERS}
    sound = {workers: point for workers, point in found.items() if point and not point.faults}
    return {workers: point for workers, point in sound.items() if not timing.oversubscribed(pattern.format(workers))}


def _draw_series(axes: Axes, timing: Timing, series: _Series, scale: float) -> None:
    for index, (label, comparison, pattern, colour, marker) in enumerate(series):
        if points := _points(timing, comparison, pattern):
            # Series stand a little apart, so that equal values stay visible.
            places = np.log2(list(points)) + 0.06 * (index - (len(series) - 1) / 2)
            values, lows, highs = scale * np.array([(point.value, point.low, point.high) for point in points.values()]).T
            label += hosts_suffix(timing.hosts(pattern.format(workers)) for workers in points)
            axes.plot(places, values, color=colour, marker=marker, linewidth=0.8, label=label)
            axes.vlines(places, lows, highs, color=colour)


def _by_workers(name: str, records: RecordSet, series: _Series, reported: _Reported, quantity: str) -> Figure | None:
    """A panel for each regime that has points, all on one logarithmic scale. A `quantity` with % is that of a share."""
    timings = [Timing(records, regime) for regime in REGIMES]
    timings = [timing for timing in timings if any(_points(timing, *entry[1:3]) for entry in series)]
    if not timings:
        return None
    is_share = "%" in quantity
    with style(name):
        drawing = plt.figure(figsize=(9.6, 4.4), layout="constrained")
        (panels,) = drawing.subplots(1, len(timings), squeeze=False, sharex=True, sharey=True)
        legend = {}
        for axes, timing in zip(panels, timings, strict=True):
            for label, values, colour in reported:
                axes.plot(np.log2(list(values)), list(values.values()), "x--", color=colour, linewidth=1, label=label)
            _draw_series(axes, timing, series, 100 if is_share else 1)
            axes.set_xticks(np.log2(_WORKERS), map(str, _WORKERS))
            axes.set(title=TITLES[timing.regime], xlabel=f"workers (this host has {records.usable_cores} cores)")
            legend.update({label: handle for handle, label in zip(*axes.get_legend_handles_labels(), strict=True)})
        panels[0].set_yscale("log", base=10 if is_share else 2)
        panels[0].yaxis.set_major_formatter("{x:g}")
        panels[0].set_ylabel(quantity)
        drawing.legend(legend.values(), legend.keys(), loc="outside lower center", ncols=3, fontsize=9, title=_CAVEAT)
        return Figure(name, svg_bytes(drawing), "The vertical scale is logarithmic.", f"{name.capitalize()} by workers")


def speedup_figure(documents: Documents, records: RecordSet) -> Figure | None:
    distributed = {row["workers"]: row["speedup"] for row in documents.rows("D4.scaling") if row["workers"] > 1}
    parallel = {row["workers"]: row["speedup"] for row in documents.rows("D4.speed") if "parallel" in row["configuration"]}
    reported = [("reported: distributed PPO", distributed, BLACK), ("reported: parallel PPO", parallel, SKY)]
    return _by_workers("speedup", records, _SPEEDUPS, reported, "speedup over the program's\nown single process")


def communication_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    reported = []
    for row, purpose, colour in zip(documents.rows(experiment.id), ("weights", "trajectories"), (BLUE, VERMILION), strict=True):
        shares = dict.fromkeys(_WORKERS, 100 * row["share_of_total"])
        reported.append((f"{purpose}, reported (workers not stated)", shares, colour))
    return _by_workers("communication", records, _SHARES, reported, "transfers without waiting,\n% of a round")


_PHASES = (("collect", SKY), ("wait", "#d0d7de"), ("transfer", VERMILION), ("learn", ORANGE))


def _phase_label(timing: Timing, label: str, cell: str) -> str:
    return f"{label}, W = {timing.workers(cell)}{' (too few cores)' if timing.oversubscribed(cell) else ''}"


def _phase_bars(axes: Axes, timing: Timing, rows: list[tuple[str, str]]) -> None:
    for position, (_, cell) in enumerate(rows):
        parts = [phases(record) for record in timing.launches(cell).values()]
        total = float(np.mean([part.total for part in parts]))
        left = 0.0
        for phase, colour in _PHASES:
            width = 100 * float(np.mean([getattr(part, phase) for part in parts])) / total
            axes.barh(position, width, left=left, color=colour, height=0.72, label="" if position else phase)
            left += width
        text = f"{number(timing.typical(cell, rate))} steps/s"
        axes.annotate(text, (100, position), xytext=(4, 0), textcoords="offset points", va="center", fontsize=8)
    axes.set_yticks(range(len(rows)), [_phase_label(timing, label, cell) for label, cell in rows], fontsize=8.5)
    axes.set(title=TITLES[timing.regime], xlim=(0, 100), ylim=(len(rows) - 0.5, -0.5))
    axes.grid(False)


def phase_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    by_timing = {}
    for timing in (Timing(records, regime) for regime in REGIMES):
        stated = [row for row in experiment.rows if timing.regime in row.regimes]
        if rows := [(row.label, row.cell) for row in stated if timing.launches(row.cell)]:
            by_timing[timing] = rows
    if not by_timing:
        return None
    name, heights = "phases", list(map(len, by_timing.values()))
    with style(name):
        drawing = plt.figure(figsize=(8.6, 0.26 * sum(heights) + 2.0), layout="constrained")
        panels = drawing.subplots(len(heights), height_ratios=heights, sharex=True, squeeze=False)
        for (axes,), (timing, rows) in zip(panels, by_timing.items(), strict=True):
            _phase_bars(axes, timing, rows)
        axes.set_xlabel("mean share of a round on rank 0 (%), with W workers")
        drawing.legend(*axes.get_legend_handles_labels(), loc="outside upper center", ncols=4, fontsize=9)
        return Figure(name, svg_bytes(drawing), "Collecting includes the step cost.", "Phases of a round")
