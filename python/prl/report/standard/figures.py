"""The standard page's figures. Each function returns None if the group has nothing for it."""

from __future__ import annotations

import hashlib
import re
import textwrap
from collections import defaultdict
from collections.abc import Sequence
from itertools import cycle
from typing import Any

import numpy as np
from matplotlib import ticker
from matplotlib.axes import Axes

from prl.records import Record, is_unseeded
from prl.report.figures.canvas import WIDE_INCHES, Canvas, new_canvas
from prl.report.figures.drawing import BLACK, GREY, OTHER_COLOURS, legend_label, mode_colour
from prl.report.figures.interval_figure import mark_cut_interval
from prl.report.figures.loss_bars import loss_figure
from prl.report.figures.stacked_bars import bars_figure, draw_bars, label_rows
from prl.report.standard import caveats
from prl.report.standard.groups import Cell, Group
from prl.report.standard.whole_runs import Training
from prl.study.quantities import evaluation_times

# The numbers of markers and dashes have no common factor, so every combination occurs before one repeats.
MARKERS = "osD^vPX<>pd*h"
DASHES = ("solid", "dashed", "dotted")
_REFERENCE: dict[str, Any] = {"color": GREY, "linewidth": 1, "linestyle": "dashed"}
_BESIDE: dict[str, Any] = {"loc": "upper left", "bbox_to_anchor": (1.02, 1.0), "fontsize": 9}
_CURVE_POINTS = 100
_LABEL_LETTERS = 44
# What a learning curve shows is the first of these that its runs have.
_CURVE_KEYS = {"evaluation_return": "evaluation return", "training_return": "training return", "error": "error of Q"}


def file_name(group: Group, what: str) -> str:
    """A figure's name, which stays unique where a user's name has characters that no file name may have."""
    name = f"{group.study.name}.{group.name}.{what}"
    safe = re.sub(r"[^\w.-]", "_", name, flags=re.ASCII)
    return name if safe == name else f"{safe}-{hashlib.sha256(name.encode()).hexdigest()[:6]}"


def _label(text: str, notes: Sequence[str]) -> str:
    """A figure travels without its page, so its labels repeat the caveats."""
    return textwrap.fill(legend_label(", ".join([text, *notes])), _LABEL_LETTERS)


def colours_of(cells: Sequence[Cell]) -> dict[str, str]:
    """By label. A mode has the same colour in every figure, and any other label takes a spare one."""
    labels = list(dict.fromkeys(cell.label for cell in cells))
    colours: dict[str, str] = {}
    spare = cycle(OTHER_COLOURS)
    for label in labels:
        of_mode = mode_colour(label)
        colours[label] = of_mode if of_mode and of_mode not in colours.values() else next(spare)
    return colours


def phases_figure(training: Training) -> Canvas | None:
    """Stacked bars of where each mode of a whole training spent its seconds."""
    runs = training.runs
    if not runs:
        return None
    canvas = new_canvas((8.2, 1.3 + 0.3 * len(runs)), fit=True)
    (axes,) = canvas.panels
    parts = {phase: [run.phases[phase] for run in runs] for phase in runs[0].phases}
    draw_bars(axes, [legend_label(run.label) for run in runs], parts)
    for place, run in enumerate(runs):
        if run.speedup:
            mark = run.speedup.caveat if run.speedup.mark else ""
            axes.text(run.seconds, place, f" {run.speedup.value:.2f}\N{MULTIPLICATION SIGN}{mark}", va="center")
    emulated = any(run.cell.emulated for run in runs)
    axes.set_xlabel("seconds from launch to exit" + (", under an emulated cost" if emulated else ""))
    canvas.legend(columns=len(parts))
    return canvas


def curves_of(group: Group) -> list[list[Cell]]:
    """The configurations with a speedup, as one list for each mode, baseline and number of hosts."""
    curves = defaultdict(list)
    spanning = [(cell.label, cell.workers) for cell in group.having("speedup") if cell.hosts > 1]
    # A sweep that takes more hosts as it grows is one curve.
    grows = len(set(spanning)) == len(spanning)
    for cell in group.having("speedup"):
        curves[cell.label, cell.baseline, cell.hosts > 1 if grows else cell.hosts].append(cell)
    return [sorted(cells, key=lambda cell: cell.workers) for cells in curves.values()]


def _scaling_figure(group: Group, curves: list[list[Cell]], quantity: str) -> Canvas:
    canvas = new_canvas((9.0, max(3.6, 0.8 + 0.22 * len(curves))), fit=True)
    (axes,) = canvas.panels
    colours = colours_of(group.cells)
    cells = [cell for curve in curves for cell in curve]
    first = group.baseline_of(cells[0]).workers
    counts = sorted({first, *(cell.workers for cell in cells)})
    axes.set_xscale("log", base=2)
    axes.set_yscale("log", base=2)
    axes.plot(counts, [count / first for count in counts], label="linear scaling", **_REFERENCE)
    # The rough interval of a few runs would otherwise flatten every curve.
    heights = [1.0, counts[-1] / first, *(cell.estimates["speedup"].value for cell in cells)]
    axes.set(xlabel="workers", ylabel=quantity, xlim=(first / 1.1, counts[-1] * 1.1))
    axes.set_ylim(min(heights) / 1.5, max(heights) * 1.2)
    # Modes with equal speedups lie on each other, so each curve has smaller markers than the one below it.
    sizes = np.linspace(4 + min(7, 2 * len(curves)), 4, len(curves))
    for curve, size, marker, dashes in zip(curves, sizes, cycle(MARKERS), cycle(DASHES), strict=False):
        colour = colours[curve[0].label]
        notes = dict.fromkeys(note for cell in curve for note in caveats.of_speed(group, cell))
        notes.pop("oversubscribed", None)
        hosts = " to ".join(dict.fromkeys(str(cell.hosts) for cell in (curve[0], curve[-1])))
        name = curve[0].label if hosts == "1" else f"{curve[0].label} on {hosts} hosts"
        points = {group.baseline_of(curve[0]).workers: 1.0} if len(curve) > 1 else {}
        points |= {cell.workers: cell.estimates["speedup"].value for cell in curve}
        axes.plot(*zip(*sorted(points.items()), strict=True), color=colour, linestyle=dashes)
        axes.plot([], [], color=colour, linestyle=dashes, marker=marker, label=_label(name, list(notes)))
        for cell in curve:
            speedup = cell.estimates["speedup"]
            ends = [(cell.workers, speedup.low), (cell.workers, speedup.high)]
            axes.plot(*zip(*ends, strict=True), color=colour, linewidth=1)
            mark_cut_interval(axes, ends, colour)
            face = "none" if cell.oversubscribed else colour
            axes.plot(cell.workers, speedup.value, marker, color=colour, markerfacecolor=face, markersize=size)
    if any(cell.oversubscribed for cell in cells):
        axes.plot([], [], "o", color=BLACK, markerfacecolor="none", label="hollow: oversubscribed")
    axes.set_xticks(counts, map(str, counts))
    axes.yaxis.set_major_formatter("{x:.3g}")
    axes.legend(**_BESIDE)
    return canvas


def _speed_bars(group: Group, quantity: str) -> Canvas:
    cells = group.having("speedup")
    canvas = new_canvas((8.2, 0.9 + 0.34 * len(cells)), fit=True)
    (axes,) = canvas.panels
    label_rows(axes, [_label(cell.title, caveats.of_speed(group, cell)) for cell in cells])
    speedups = [cell.estimates["speedup"] for cell in cells]
    highest = max(1.0, *(speedup.value for speedup in speedups))
    reach = max(highest, *(speedup.high for speedup in speedups if np.isfinite(speedup.high)), 1.0)
    axes.set(xlabel=quantity, xlim=(0, min(1.05 * reach, 2 * highest)))
    colours = colours_of(group.cells)
    for row, (cell, speedup) in enumerate(zip(cells, speedups, strict=True)):
        # A black bar would hide its interval.
        colour = GREY if colours[cell.label] == BLACK else colours[cell.label]
        axes.barh(row, speedup.value, 0.6, color="white" if cell.oversubscribed else colour, edgecolor=colour)
        axes.plot([speedup.low, speedup.high], [row, row], color=BLACK, linewidth=1)
        mark_cut_interval(axes, [(speedup.low, row), (speedup.high, row)], BLACK)
    axes.axvline(1, **_REFERENCE)
    return canvas


def speed_figure(group: Group) -> Canvas | None:
    """Curves where a mode ran with several numbers of workers, and otherwise bars."""
    curves = curves_of(group)
    if not curves:
        return None
    baseline = group.baselines[0].title if len(group.baselines) == 1 else "each row's baseline"
    quantity = legend_label(f"{'scaled speedup' if group.scaling == 'weak' else 'speedup'} over {baseline}")
    # Different programs do not start from one point, and have no efficiency.
    is_one_program = not group.commands or all("efficiency" in cell.estimates for curve in curves for cell in curve)
    if is_one_program and any(len(curve) > 1 for curve in curves):
        return _scaling_figure(group, curves, textwrap.fill(quantity, 36))
    return _speed_bars(group, quantity)


def losses_figure(group: Group) -> Canvas | None:
    bars = {_label(cell.title, caveats.of_speed(group, cell)): cell.estimates for cell in group.with_losses}
    return loss_figure({legend_label(group.title): bars}) if bars else None


def time_figure(group: Group) -> Canvas | None:
    cells = [cell for cell in group.having("collecting_microseconds") if "learning_microseconds" in cell.estimates]
    phases = {"collecting, or waiting for rollouts": "collecting_microseconds", "learning": "learning_microseconds"}
    parts = {phase: [cell.estimates[name].value for cell in cells] for phase, name in phases.items()}
    labels = [_label(cell.title, caveats.of_time(group, cell)) for cell in cells]
    return bars_figure({"": (labels, parts)}, "microseconds per step") if cells else None


def _series(run: Record, axis: str, key: str) -> tuple[list[float], list[float]]:
    points = [point for point in run.get("curve", ()) if point.get(key) is not None]
    places = evaluation_times(run) if axis == "launch" else [point[axis] for point in points]
    return list(places), [point[key] for point in points]


def _draw_seeds(axes: Axes, runs: Sequence[Record], axis: str, key: str, look: dict[str, Any]) -> None:
    """Draws the seeds' median, and shades their middle half. The line ends when half of the seeds have stopped."""
    seeds = [_series(run, axis, key) for run in runs]
    start = np.median([places[0] for places, _ in seeds])
    end = np.median([places[-1] for places, _ in seeds])
    grid = np.linspace(start, end, min(_CURVE_POINTS, max(len(places) for places, _ in seeds)))
    low, middle, high = np.quantile([np.interp(grid, *seed) for seed in seeds], [0.25, 0.5, 0.75], axis=0)
    axes.plot(grid, middle, **(look | {"marker": "o", "markevery": None} if len(grid) == 1 else look))
    axes.fill_between(grid, low, high, color=look["color"], alpha=0.12, linewidth=0)


def _alike(group: Group) -> list[tuple[str, str, list[Cell]]]:
    """The curves that share a panel: those of one quantity and environment, as far as colours tell them apart."""
    alike = defaultdict(list)
    for cell in group.having("last_return", "last_error", "run_seconds"):
        keys = [key for key in _CURVE_KEYS if all(_series(run, "steps", key)[1] for run in cell.runs.values())]
        if keys and (keys[0] == "evaluation_return" or not group.has_stopwatch):
            # A command names no environment, and would otherwise never share a panel with prl.
            alike[keys[0], "" if group.commands else cell.configuration.get("environment", "")].append(cell)
    size = len(OTHER_COLOURS)
    return [
        (*kind, cells[first : first + size]) for kind, cells in alike.items() for first in range(0, len(cells), size)
    ]


def learning_figure(group: Group) -> Canvas | None:
    """Returns over steps, and over seconds if the runs were timed."""
    rows = _alike(group)
    if not rows:
        return None
    across = {"steps": "environment steps"}
    if group.has_stopwatch:
        across["launch"] = "seconds from the launch"
    elif group.timed:
        across["seconds"] = "seconds of training"
    inches = (WIDE_INCHES if len(across) > 1 else 9.6, 3.2 * len(rows))
    canvas = new_canvas(inches, fit=True, nrows=len(rows), ncols=len(across), sharey="row")
    for index, (key, environment, cells) in enumerate(rows):
        panels = canvas.panels[index * len(across) : (index + 1) * len(across)]
        colours = colours_of(cells)
        for axes, (axis, words) in zip(panels, across.items(), strict=True):
            # Exact modes lie on each other, so each line has its own dashes, and its markers in other places.
            for place, (cell, dashes, marker) in enumerate(zip(cells, cycle(DASHES), cycle(MARKERS))):
                runs = [cell.record] if is_unseeded(cell.record) else list(cell.runs.values())
                look = {"color": colours[cell.label], "linestyle": dashes, "marker": marker, "markersize": 4}
                look["markevery"] = (0.2 * (place + 0.5) / len(cells), 0.2)
                look["zorder"] = 2 + DASHES.index(dashes) / 10  # A solid line on top would hide the others.
                notes = caveats.of_learning(group, cell)
                if len(across) > 1 and cell.name in group.records.disturbed:
                    notes.append("seconds disturbed")
                look["label"] = _label(cell.title, notes)
                _draw_seeds(axes, runs, axis, key, look)
            targets = {cell.target for cell in cells} - {None} if key != "error" else set()
            if len(targets) == 1:
                axes.axhline(float(targets.pop() or 0), label="target", **_REFERENCE)
            axes.set_xlabel(words)
        panels[0].xaxis.set_major_formatter(ticker.EngFormatter(sep=""))
        panels[0].set(ylabel=_CURVE_KEYS[key], title=legend_label(environment.rpartition("/")[2]))
        panels[-1].legend(**_BESIDE)
    return canvas
