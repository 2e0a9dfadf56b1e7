"""Speedup by workers on several machines: a panel for each workload, a colour for each machine."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Sequence
from itertools import cycle
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.lines import Line2D

from prl.report.figures.canvas import open_canvas
from prl.report.figures.drawing import BLACK, GREY, OTHER_COLOURS, legend_label
from plots.pages.machine_curves import Workload
from plots.pages.standard.figures import DASHES, MARKERS, draw_curve, interval_words, workers_axis
from plots.render.blocks import Figure

_MOST_PANELS_ACROSS = 3
_SPREAD = 0.14  # how far points with equal workers are spread sideways, as a share of the worker count
Looks = dict[str, dict[str, Any]]


def _draw_panel(axes: Axes, workload: Workload, machines: Looks, modes: Looks) -> None:
    for index, (machine, curve) in enumerate(workload.curves):
        shift = 1 + _SPREAD * ((index + 0.5) / len(workload.curves) - 0.5)
        speedups = {point.workers: point.speedup for point in curve.points if not point.speedup.faults}
        draw_curve(axes, curve, speedups, shift, **(modes[curve.label or curve.mode] | machines[machine.name]))
    title = workload.title
    drawn = [point.speedup for _, curve in workload.curves for point in curve.points]
    if any(speedup.basis == "emulated" for speedup in drawn):
        title += "; with emulated costs"
    if different := workload.differences().keys():
        title += "; run lengths differ" if different <= {"steps", "warmup_rounds"} else "; settings differ"
    axes.set_title(textwrap.fill(title, 36), fontsize=9.5)
    axes.axhline(1, color=GREY, linewidth=0.8)
    workers_axis(axes, [curve for _, curve in workload.curves])
    baselines = dict.fromkeys(curve.baseline.removeprefix(f"{workload.id}-") for _, curve in workload.curves)
    quantity = f"speedup over {' or '.join(baselines)} on the same machine, with {interval_words(drawn)}"
    axes.set_ylabel(textwrap.fill(quantity, 34))


def _legend_lines(looks: Looks) -> list[Line2D]:
    return [Line2D([], [], label=legend_label(name), **look) for name, look in looks.items()]


def machines_figure(workloads: Sequence[Workload]) -> Figure:
    names = dict.fromkeys(name for workload in workloads for name in workload.machine_names)
    are_few = len(names) <= len(OTHER_COLOURS)
    colours = OTHER_COLOURS if are_few else plt.get_cmap("turbo", len(names))(range(len(names)))
    machines: Looks = {name: {"color": colour} for name, colour in zip(names, colours, strict=False)}
    modes: Looks = {}
    mode_names = dict.fromkeys(curve.label or curve.mode for workload in workloads for _, curve in workload.curves)
    for mode, marker, dashes in zip(mode_names, cycle(MARKERS), cycle(DASHES)):
        modes[mode] = {"color": BLACK, "marker": marker, "linestyle": dashes, "linewidth": 1}
    if any(point.speedup.oversubscribed for work in workloads for _, curve in work.curves for point in curve.points):
        modes["oversubscribed"] = {"color": BLACK, "marker": "o", "markerfacecolor": "white", "linestyle": ""}
    across = min(len(workloads), _MOST_PANELS_ACROSS)
    down = math.ceil(len(workloads) / across)
    with open_canvas("machines", (1.2 + 3.2 * across, 3.1 * down), nrows=down, ncols=across) as canvas:
        for axes, workload in zip(canvas.panels, workloads, strict=False):
            _draw_panel(axes, workload, machines, modes)
        layout: dict[str, Any] = {"ncols": across + 1, "fontsize": 9}
        canvas.drawing.legend(handles=_legend_lines(machines), loc="lower center", bbox_to_anchor=(0.5, 1), **layout)
        canvas.drawing.legend(handles=_legend_lines(modes), loc="upper center", bbox_to_anchor=(0.5, 0), **layout)
        caption = "Marks are shifted sideways to keep their intervals apart. Those that fail a check are left out."
        return canvas.figure(caption, "Speedup by workers, for each machine and parallel mode.")
