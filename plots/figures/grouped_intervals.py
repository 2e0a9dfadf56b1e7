"""A figure of speedups in groups: a dot with its interval for each, and its figures at the right."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.lines import Line2D

from plots.figures.drawing import BLACK, style, svg_bytes
from plots.render.formats import with_interval
from prl.statistics import Estimate

_TICKS = (0.5, 0.75, 1, 1.5, 2, 3, 4, 8, 16, 32, 64)
# A far smaller speedup would take most of the logarithmic axis, so it stands as an arrow at the edge.
_LOWEST = 0.45


@dataclass(frozen=True)
class Dot:
    label: str
    estimate: Estimate
    colour: str


def _draw_dot(axes: Axes, dot: Dot, place: int) -> None:
    left, right = axes.get_xlim()
    value, low, high = np.clip([dot.estimate.value, dot.estimate.low, dot.estimate.high], left, right)
    marker = {left: "<", right: ">"}.get(value, "o")
    axes.plot([low, high], [place, place], color=dot.colour)
    axes.plot(value, place, marker, color=dot.colour, clip_on=False)
    axes.text(1.02, place, with_interval(dot.estimate), transform=axes.get_yaxis_transform(), va="center", fontsize=9)


def grouped_intervals(name: str, groups: Mapping[tuple[str, str], list[Dot]], axis: str, key: dict[str, str]) -> bytes:
    """A group has a heading and a note, which names its baseline. `key` says what each colour means."""
    values = [dot.estimate.value for dots in groups.values() for dot in dots if np.isfinite(dot.estimate.value)]
    with style(name):
        drawing, axes = plt.subplots(figsize=(9, 1 + 0.2 * (len(values) + 2 * len(groups))), layout="constrained")
        axes.set_xscale("log")
        axes.set_xticks(_TICKS, [f"{tick:g}" for tick in _TICKS])
        axes.set_xlim(max(_LOWEST, 0.8 * min([1.0, *values])), 1.25 * max([1.0, *values]))
        labels: dict[int, str] = {}
        place = 0
        for (heading, note), dots in groups.items():
            write = partial(axes.text, transform=axes.get_yaxis_transform(), va="center", fontsize=9)
            write(-0.01, place, heading, ha="right", weight="bold")
            write(0.02, place, note, style="italic", bbox={"color": "white", "pad": 1})
            for dot in dots:
                place += 1
                labels[place] = dot.label
                _draw_dot(axes, dot, place)
            place += 2
        axes.axvline(1, color=BLACK, linewidth=1, linestyle=":")
        axes.set_yticks(list(labels), list(labels.values()), fontsize=9)
        axes.set(ylim=(place - 1, -1), xlabel=f"{axis},\nwith 95 % intervals")
        axes.minorticks_off()
        axes.grid(axis="y", visible=False)
        handles = [Line2D([], [], color=colour, marker="o", label=meaning) for colour, meaning in key.items()]
        drawing.legend(handles=handles, loc="outside upper center", ncols=len(key), fontsize=9)
        return svg_bytes(drawing)
