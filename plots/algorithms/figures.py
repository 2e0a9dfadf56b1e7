"""The speedups beside Amdahl's law, and each algorithm's learning curve.

    speedup <= 1 / (1 - c + c / W)

for W rollout workers, where the serial run collects for the share c of its time (Amdahl, 1967).
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import partial

from matplotlib.axes import Axes
from matplotlib.ticker import EngFormatter, MaxNLocator

from prl.study.quantities import evaluation_returns, evaluation_steps
from prl.report.figures.canvas import PHONE_INCHES, WIDE_INCHES, for_both_widths, open_canvas
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS
from plots.render.blocks import Figure
from plots.algorithms.trainings import MODE_HEADINGS, ROLLOUT_MODES, Training

_MARKERS = {"threads": "o", "processes": "s", "mpi": "^", "auto": "D"}
_LANE = 0.2  # the distance between two modes' marks, as a share of a row's height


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


def _draw_mode(axes: Axes, trainings: Sequence[Training], mode: str, lane: float) -> None:
    heading = MODE_HEADINGS[mode]
    colour = MODE_COLOURS[heading]
    label = "auto, which also parallelises gradient steps" if mode == "auto" else heading
    for row, training in enumerate(trainings):
        speedup = training.estimate(mode, "run_speedup")
        if not speedup or speedup.faults:
            continue
        axes.plot(speedup.value, row + lane, _MARKERS[mode], color=colour, markersize=5, label=label, zorder=3)
        if math.isfinite(speedup.high):
            reach = [[speedup.value - speedup.low], [speedup.high - speedup.value]]
            axes.errorbar(speedup.value, row + lane, xerr=reach, fmt="none", ecolor=colour, elinewidth=1)


def _draw_limits(axes: Axes, trainings: Sequence[Training]) -> None:
    label = "limit by Amdahl's law if only that share is parallel"
    for row, training in enumerate(trainings):
        share = training.collecting_share
        counts = {cell.workers for mode, cell in training.rows.items() if mode in ROLLOUT_MODES}
        limits = [1 / (1 - share + share / count) for count in sorted(counts)]
        axes.vlines(limits, row - 2 * _LANE, row + _LANE, color=BLACK, linewidth=1.4, label=label)


def _draw_speedups(trainings: Sequence[Training], workers: list[int], copies_gain: float | None, wide: bool) -> Figure:
    title = f"What {' or '.join(map(str, workers)) or 'no'} workers gain in a whole training"
    inches = (8.0 if wide else PHONE_INCHES, 1.9 + 0.46 * len(trainings))
    ordered = sorted(trainings, key=lambda training: -training.collecting_share)
    with open_canvas("algorithms-amdahl", inches, title) as canvas:
        (axes,) = canvas.panels
        for index, mode in enumerate(_MARKERS):
            _draw_mode(axes, ordered, mode, (index - 1.5) * _LANE)
        _draw_limits(axes, ordered)
        axes.axvline(1, color=GREY, linewidth=1)
        if copies_gain:
            machine = f"speedup of independent serial runs of PPO ({copies_gain:.2f})"
            axes.axvline(copies_gain, color=GREY, linestyle="--", linewidth=1.4, label=machine)
        for row in range(0, len(ordered), 2):
            axes.axhspan(row - 0.5, row + 0.5, color=GREY, alpha=0.1, linewidth=0)
        names = [f"{training.algorithm} ({training.collecting_share * 100:.0f} %)" for training in ordered]
        axes.set_yticks(range(len(ordered)), names)
        axes.set(ylim=(len(ordered) - 0.5, -0.5), xlabel="speedup over the serial run, with its 95 % interval")
        axes.set_ylabel("algorithm (share of serial time in rollouts and evaluations)")
        axes.grid(False, axis="y")
        canvas.legend(columns=2 if wide else 1)
        caption = "Each algorithm trains to its target in each mode. Collecting includes the evaluations."
        return canvas.figure(caption, "Each algorithm's speedup in each mode, beside the limit by Amdahl's law")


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
