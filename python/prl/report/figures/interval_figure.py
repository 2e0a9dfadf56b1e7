"""Figures of labelled estimates: a dot with its interval for each, below its label and its numbers."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import compress
from typing import Any

import numpy as np
from matplotlib.axes import Axes

from prl.report.estimates.measured import mark_of
from prl.report.figures.canvas import WIDE_INCHES, Canvas, new_canvas
from prl.report.figures.drawing import BLACK, GREY, SLATE
from prl.report.figures.user_style import TEXT_ROWS
from prl.report.numbers import is_unreached, number, says_nothing
from prl.statistics import Estimate

_TICKS = (0.5, 0.75, 1, 1.5, 2, 3, 4, 8, 16, 32, 64)
# A far smaller speedup would take most of the logarithmic axis, so it stands as an arrow at the edge.
_LOWEST = 0.45
# The letters that fit across the figure.
_LETTERS = 66
_BOLD_LETTERS = 56
_MOST_COLUMNS = 3
_COLUMN_INCHES = 5.6


@dataclass(frozen=True)
class Dot:
    label: str
    estimate: Estimate
    colour: str = SLATE
    meaning: str = ""  # what the legend says about the colour


def _is_drawn(dot: Dot) -> bool:
    return not (is_unreached(dot.estimate) or says_nothing(dot.estimate))


def _write(axes: Axes, text: str, place: float, letters: int = _LETTERS, side: str = "left", **look: Any) -> float:
    """Writes from the line at `place` downwards, and returns the place of the next line."""
    lines = textwrap.wrap(text, letters)
    look |= {"transform": axes.get_yaxis_transform(), "bbox": {"color": "white", "pad": 0}, "fontsize": 9}
    axes.text(0 if side == "left" else 1, place - 0.5, "\n".join(lines), ha=side, va="top", **look)
    return place + len(lines)


def mark_cut_interval(axes: Axes, ends: Iterable[tuple[float, float]], colour: str) -> None:
    """Draws an arrowhead at each edge of the axes beyond which the interval continues."""
    lowest, highest = np.sort([axes.get_xlim(), axes.get_ylim()]).T
    for end in ends:
        for arrow in compress("<v>^", [*(end < lowest), *(end > highest)]):
            axes.plot(*np.clip(end, lowest, highest), arrow, color=colour, ms=3, clip_on=False)


def _draw_dot(axes: Axes, dot: Dot, place: float) -> None:
    left, right = axes.get_xlim()
    value, low, high = np.clip([dot.estimate.value, dot.estimate.low, dot.estimate.high], left, right)
    marker = {left: "<", right: ">"}.get(value, "o")
    axes.plot([low, high], [place, place], color=dot.colour, label=dot.meaning)
    axes.plot(value, place, marker, color=dot.colour, clip_on=False)
    mark_cut_interval(axes, [(dot.estimate.low, place), (dot.estimate.high, place)], dot.colour)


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


def _draw_group(axes: Axes, heading: str, note: str, dots: Sequence[Dot], place: float) -> float:
    """Draws from the line at `place` downwards, and returns the place of the next group."""
    place = _write(axes, heading, place, _BOLD_LETTERS, weight="bold")
    place = _write(axes, note, place, style="italic") + 0.3
    for dot in dots:
        label = f"{dot.label} ({mark})" if (mark := mark_of(dot.estimate)) else dot.label
        figures = str(number(dot.estimate))
        below = _write(axes, label, place, max(20, _LETTERS - len(figures)))
        _write(axes, figures, place, side="right")
        if _is_drawn(dot):
            _draw_dot(axes, dot, below - 0.25)
        axes.axhline(below + 0.3, color=GREY, linewidth=0.3)
        place = below + 1.05
    return place + 0.6


def dots_figure(
    groups: Mapping[tuple[str, str], Sequence[Dot]],
    quantity: str,
    mark: float | None = 1,
    logarithmic: bool = False,
    limits: tuple[float, float] | None = None,
) -> Canvas:
    """Groups are keyed by a heading and a note, which may be empty. A dotted line stands at `mark`.

    With `limits`, the axis ends there, and an arrow marks each interval that continues.
    """
    estimates = [dot.estimate for dots in groups.values() for dot in dots if _is_drawn(dot)]
    axis_label = "\n".join(textwrap.fill(line, _BOLD_LETTERS) for line in quantity.splitlines())
    columns = min(len(groups), _MOST_COLUMNS)
    canvas = new_canvas((min(WIDE_INCHES, columns * _COLUMN_INCHES), 1), ncols=columns, gridspec_kw={"wspace": 0.06})
    for axes in canvas.panels:
        if mark is not None:
            axes.axvline(mark, color=BLACK, linewidth=1, linestyle=":")
            axes.update_datalim([(mark, 0)])
        _set_scale(axes, estimates, logarithmic)
        axes.set_xlim(limits)
    places = dict.fromkeys(canvas.panels, 0.0)
    for (heading, note), dots in groups.items():
        shortest = min(places, key=places.__getitem__)
        places[shortest] = _draw_group(shortest, heading, note, dots, places[shortest])
    lines = max(places.values())
    for axes in canvas.panels:
        axes.set(ylim=(lines - 1, -0.7), yticks=[], xlabel=axis_label)
        axes.spines["left"].set_visible(False)
        axes.minorticks_off()
    canvas.drawing.set(figheight=1.3 + 0.16 * lines, label=TEXT_ROWS)
    canvas.legend(columns=2 * columns)
    return canvas
