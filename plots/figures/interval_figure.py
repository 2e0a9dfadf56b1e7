"""Figures of labelled estimates: a dot with its interval for each, and its figures at the right."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial

import numpy as np
from matplotlib.axes import Axes

from plots.estimates.measured import FAILED_CHECK, faults_of
from plots.figures.canvas import open_canvas
from plots.figures.drawing import BLACK, BLUE
from plots.render.blocks import Figure, Table
from plots.render.formats import Bounds, with_interval
from prl.statistics import Estimate

_TICKS = (0.5, 0.75, 1, 1.5, 2, 3, 4, 8, 16, 32, 64)
# A far smaller speedup would take most of the logarithmic axis, so it stands as an arrow at the edge.
_LOWEST = 0.45


@dataclass(frozen=True)
class Dot:
    label: str
    estimate: Estimate
    colour: str = BLUE
    meaning: str = ""  # of the colour, for the legend


def _draw_dot(axes: Axes, dot: Dot, place: int) -> None:
    left, right = axes.get_xlim()
    value, low, high = np.clip([dot.estimate.value, dot.estimate.low, dot.estimate.high], left, right)
    marker = {left: "<", right: ">"}.get(value, "o")
    axes.plot([low, high], [place, place], color=dot.colour, label=dot.meaning)
    axes.plot(value, place, marker, color=dot.colour, clip_on=False)
    axes.text(1.02, place, with_interval(dot.estimate), transform=axes.get_yaxis_transform(), va="center", fontsize=9)


def _set_scale(axes: Axes, estimates: Sequence[Estimate], logarithmic: bool) -> None:
    if logarithmic:
        values = [1.0, *(estimate.value for estimate in estimates if np.isfinite(estimate.value))]
        axes.set_xscale("log")
        axes.set_xticks(_TICKS, [f"{tick:g}" for tick in _TICKS])
        axes.set_xlim(max(_LOWEST, 0.8 * min(values)), 1.25 * max(values))
    else:
        axes.update_datalim([(x, 0) for estimate in estimates for x in (estimate.value, estimate.low, estimate.high)])
        axes.autoscale_view()
        axes.set_autoscalex_on(False)


def dots_figure(
    name: str,
    groups: Mapping[tuple[str, str], Sequence[Dot]],
    quantity: str,
    caption: str,
    description: str,
    mark: float | None = 1,
    logarithmic: bool = False,
) -> Figure:
    """Groups are keyed by a heading and a note, which may be empty. A dotted line stands at `mark`."""
    estimates = [dot.estimate for dots in groups.values() for dot in dots]
    with open_canvas(name, (9, 1 + 0.2 * (len(estimates) + 2 * len(groups)))) as canvas:
        (axes,) = canvas.panels
        if mark is not None:
            axes.axvline(mark, color=BLACK, linewidth=1, linestyle=":")
            axes.update_datalim([(mark, 0)])
        _set_scale(axes, estimates, logarithmic)
        write = partial(axes.text, transform=axes.get_yaxis_transform(), va="center", fontsize=9)
        labels: dict[int, str] = {}
        place = 0
        for (heading, note), dots in groups.items():
            write(-0.01, place, heading, ha="right", weight="bold")
            write(0.02, place, note, style="italic", bbox={"color": "white", "pad": 1})
            for dot in dots:
                place += 1
                labels[place] = f"{dot.label} ({FAILED_CHECK})" if faults_of(dot.estimate) else dot.label
                _draw_dot(axes, dot, place)
            place += 2
        axes.set_yticks(list(labels), list(labels.values()), fontsize=9)
        axes.set(ylim=(place - 1, -0.7), xlabel=quantity)
        axes.minorticks_off()
        axes.grid(axis="y", visible=False)
        canvas.legend(columns=4)
        return canvas.figure(caption, description)


def labelled_estimates(table: Table) -> list[tuple[str, Estimate]]:
    """Of a table with one column of intervals. The columns before its first figure are the label."""
    found = []
    for row in table.rows:
        label = ", ".join(map(str, row.cells[: min(table.numeric)]))
        found += [(label, cell.estimate) for cell in row.cells if isinstance(cell, Bounds)]
    return found


def interval_figure(
    name: str, quantity: str, estimates: Sequence[tuple[str, Estimate]], mark: float | None = None
) -> list[Figure]:
    """The figure of one group of dots, or none without estimates."""
    dots = [Dot(label, estimate) for label, estimate in estimates]
    axis = f"{quantity}\n(lines show confidence intervals)"
    caption = f"Dots show the {quantity}, and lines show its interval."
    return [dots_figure(name, {("", ""): dots}, axis, caption, f"The {quantity}", mark)] if dots else []
