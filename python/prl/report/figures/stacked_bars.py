"""Figures of horizontal bars that are stacked from parts, such as the phases of a round."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import cycle

import numpy as np
from matplotlib.axes import Axes

from prl.report.figures.canvas import Canvas, new_canvas
from prl.report.figures.drawing import OTHER_COLOURS

# The bars' labels, and a mapping from each part's name to its width in every bar.
Bars = tuple[Sequence[str], Mapping[str, Sequence[float]]]
_OVERSUBSCRIBED = " (oversubscribed)"


def starred(label: str) -> str:
    """Shortens the label of an oversubscribed row for a narrow figure, which then needs star_note()."""
    return label.replace(_OVERSUBSCRIBED, "*")


def star_note(labels: Iterable[str]) -> str:
    return "* This mode has more busy threads than cores." if any(_OVERSUBSCRIBED in label for label in labels) else ""


def label_rows(axes: Axes, labels: Sequence[str]) -> None:
    """Gives each label a row, from the top down."""
    axes.set_yticks(range(len(labels)), labels, fontsize=9)
    axes.set_ylim(len(labels) - 0.5, -0.5)
    axes.grid(axis="y", visible=False)


def draw_bars(axes: Axes, labels: Sequence[str], parts: Mapping[str, Sequence[float]]) -> None:
    """A part without widths is left out, and the others keep their colours."""
    ends = np.zeros(len(labels))
    for (part, widths), colour in zip(parts.items(), cycle(OTHER_COLOURS)):
        if widths:
            axes.barh(range(len(labels)), widths, 0.6, left=ends, color=colour, label=part)
            ends = ends + widths
    label_rows(axes, labels)
    axes.set_xlim(0, 1.05 * ends.max() or 1)


def bars_figure(panels: Mapping[str, Bars], unit: str) -> Canvas:
    """`panels` are keyed by their titles. They have the same parts, and each has its own scale."""
    heights = [len(labels) for labels, _ in panels.values()]
    inches = (8.2, 0.6 + 0.25 * sum(heights) + 0.6 * len(panels))
    canvas = new_canvas(inches, fit=len(panels) == 1, nrows=len(panels), height_ratios=heights)
    for axes, (title, bars) in zip(canvas.panels, panels.items(), strict=True):
        draw_bars(axes, *bars)
        axes.set_title(title)
    canvas.panels[-1].set_xlabel(f"{unit} (no intervals)")
    canvas.legend(columns=4)
    return canvas
