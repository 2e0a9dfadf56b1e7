"""The speedups beside Amdahl's law, and each algorithm's learning curve.

    speedup <= 1 / (1 - c + c / W)

for W rollout workers, where the serial run collects for the share c of its time (Amdahl, 1967).
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import partial
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.ticker import EngFormatter, MaxNLocator, PercentFormatter

from experiments.criteria.quantities import evaluation_returns, evaluation_steps
from plots.figures.canvas import PHONE_INCHES, WIDE_INCHES, for_both_widths, open_canvas
from plots.figures.drawing import BLACK, GREY, MODE_COLOURS
from plots.render.blocks import Figure
from plots.studies.algorithms.trainings import Training

_MODE_LOOKS: dict[str, dict[str, Any]] = {
    "threads": {"marker": "o", "label": "threads divide the collecting"},
    "auto": {"marker": "D", "fillstyle": "none", "markeredgewidth": 1.8, "label": "auto also divides the learning"},
}
_NAME_GAP = 0.05  # the least distance between two names, as a share of the vertical axis
_CROWD_GAP = 0.12  # algorithms whose shares of collecting are this close get one column of names


def spread_places(places: Sequence[float], gap: float) -> list[float]:
    """Moves ascending places between 0 and 1 until neighbours are `gap` apart, without leaving that range."""
    spread = list(places)
    for index in range(1, len(spread)):
        spread[index] = max(spread[index], spread[index - 1] + gap)
    limit = 1.0
    for index in reversed(range(len(spread))):
        spread[index] = min(spread[index], limit)
        limit = spread[index] - gap
    return spread


def _crowds(trainings: Sequence[Training]) -> list[list[Training]]:
    crowds: list[list[Training]] = []
    for training in sorted(trainings, key=lambda training: training.collecting_share):
        if not crowds or training.collecting_share - crowds[-1][-1].collecting_share > _CROWD_GAP:
            crowds.append([])
        crowds[-1].append(training)
    return crowds


def _named_speedup(training: Training) -> float:
    return training.speedup("auto") or training.speedup("threads") or 1.0


def _draw_names(axes: Axes, trainings: Sequence[Training]) -> None:
    """Writes the names to the right of their points, each with a line to its point of auto."""
    bottom, top = axes.get_ylim()
    line = {"arrowstyle": "-", "color": GREY, "linewidth": 0.6, "relpos": (0, 0.5), "shrinkB": 4}
    backing = {"facecolor": "white", "edgecolor": "none", "pad": 1}
    for crowd in _crowds(trainings):
        column = crowd[-1].collecting_share + 0.07
        ordered = sorted(crowd, key=_named_speedup)
        heights = [(_named_speedup(training) - bottom) / (top - bottom) for training in ordered]
        for training, height in zip(ordered, spread_places(heights, _NAME_GAP), strict=True):
            point = (training.collecting_share, _named_speedup(training))
            place = (column, bottom + height * (top - bottom))
            axes.annotate(training.algorithm, point, place, va="center", arrowprops=line, bbox=backing, fontsize=9)


def _draw_intervals(axes: Axes, trainings: Sequence[Training], mode: str) -> None:
    for training in trainings:
        speedup = training.estimate(mode, "run_speedup")
        if speedup and math.isfinite(speedup.high):
            reach = [[speedup.value - speedup.low], [speedup.high - speedup.value]]
            look: dict[str, Any] = {"fmt": "none", "ecolor": MODE_COLOURS[mode], "elinewidth": 1.2, "capsize": 3}
            axes.errorbar(training.collecting_share, speedup.value, reach, **look)


def _draw_speedups(trainings: Sequence[Training], workers: list[int], copies_gain: float | None, wide: bool) -> Figure:
    title = f"What {' or '.join(map(str, workers)) or 'no'} workers gain in a whole training"
    with open_canvas("algorithms-amdahl", (8.0 if wide else PHONE_INCHES, 5.4), title) as canvas:
        (axes,) = canvas.panels
        for training in trainings:
            speedups = [training.speedup(mode) or math.nan for mode in _MODE_LOOKS]
            axes.plot([training.collecting_share] * len(speedups), speedups, color=GREY, linewidth=0.6)
        for mode, look in _MODE_LOOKS.items():
            timed = [training for training in trainings if training.speedup(mode)]
            shares = [training.collecting_share for training in timed]
            speedups = [training.speedup(mode) or math.nan for training in timed]
            axes.plot(shares, speedups, linestyle="", markersize=7, color=MODE_COLOURS[mode], zorder=3, **look)
            _draw_intervals(axes, timed, mode)
        curve = np.linspace(0, 1, 101)
        for count, dashes in zip(workers, ("-", "-.", ":"), strict=False):
            limit = f"limit if {count} workers divide only the collecting (Amdahl's law)"
            colour = MODE_COLOURS["threads"]
            axes.plot(curve, 1 / (1 - curve + curve / count), dashes, color=colour, linewidth=1.4, label=limit)
        axes.axhline(1, color=GREY, linewidth=1)
        if copies_gain:
            machine = f"what the cores give to separate serial runs of PPO ({copies_gain:.2f})"
            axes.axhline(copies_gain, color=GREY, linestyle="--", linewidth=1.4, label=machine)
        axes.set(xlim=(-0.03, 1.15 if wide else 1.25), ylabel="measured speedup over the serial run")
        axes.set_xlabel("share of the serial run that is spent collecting")
        axes.set_xticks(np.linspace(0, 1, 6))
        axes.xaxis.set_major_formatter(PercentFormatter(1))
        axes.grid(False, axis="x")
        _draw_names(axes, trainings)
        note = "The whiskers are 95 % intervals over the launches." if axes.containers else ""
        canvas.legend(columns=2 if wide else 1, note=note)
        caption = "Each algorithm trains to its target in each mode. Processes and MPI are in the table."
        return canvas.figure(caption, "Each algorithm's speedup over its share of collecting, with Amdahl's curve")


def speedup_figure(trainings: Sequence[Training], workers: list[int], copies_gain: float | None) -> Figure:
    return for_both_widths(partial(_draw_speedups, trainings, workers, copies_gain))


def _draw_curves(trainings: Sequence[Training], wide: bool) -> Figure:
    columns = min(len(trainings), 4 if wide else 2)
    rows = math.ceil(len(trainings) / columns)
    inches = (WIDE_INCHES if wide else PHONE_INCHES, 0.7 + 1.7 * rows)
    with open_canvas("algorithms-curves", inches, nrows=rows, ncols=columns) as canvas:
        for axes, training in zip(canvas.panels, trainings, strict=False):
            record = training.serial.record
            axes.plot(evaluation_steps(record), evaluation_returns(record), color=BLACK, linewidth=1.2)
            axes.axhline(training.serial.target or 0, color=GREY, linewidth=1, linestyle="--", label="target")
            axes.set_title(f"{training.algorithm}\n{training.task}", fontsize=9)
            axes.set_xlim(left=0)
            axes.xaxis.set_major_locator(MaxNLocator(3))
            axes.xaxis.set_major_formatter(EngFormatter(sep=""))
        canvas.drawing.supylabel("evaluation return", fontsize=10)
        canvas.legend(columns=1, note="The horizontal axes count environment steps.")
        caption = "Each curve is the timed seed's serial run. A mode with the same digest has the same curve."
        return canvas.figure(caption, "The evaluation return over environment steps, for each algorithm")


def curves_figure(trainings: Sequence[Training]) -> Figure:
    return for_both_widths(partial(_draw_curves, trainings))
