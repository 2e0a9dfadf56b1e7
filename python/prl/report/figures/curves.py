"""Figures of curves with their bands, in panels above one legend."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.patches import Polygon
from numpy.typing import ArrayLike

from prl.report.figures.canvas import WIDE_INCHES, Canvas, new_canvas, plain_ticks
from prl.report.figures.drawing import GREY
from prl.report.numbers import says_nothing
from prl.statistics import Estimate

_BEYOND_THE_AXIS = 1e12


@dataclass(frozen=True)
class Line:
    label: str  # for the legend, which omits an empty one
    colour: str
    x: ArrayLike
    y: ArrayLike  # an infinite value stands as a triangle at the upper edge
    form: str = "-"  # Matplotlib's format string, such as "o--"
    band: tuple[ArrayLike, ArrayLike] | None = None  # the lower and the upper ends of the intervals
    bars: bool = False  # whether each interval is a bar, and not part of a shaded band
    hollow: bool = False


class Panel:
    """One plot of a figure. `settings`, such as `title`, go to Axes.set(). A dashed line marks the `target`."""

    def __init__(self, lines: Sequence[Line], target: float | None = None, **settings: Any):
        self.lines = lines
        self.target = target
        self.settings = settings


def line_through(label: str, colour: str, points: Mapping[Any, Estimate], form: str = "o-", **look: bool) -> Line:
    """The line through estimates, which are keyed by their places on the horizontal axis."""
    points = {place: point for place, point in points.items() if not says_nothing(point)}
    values, lows, highs = np.reshape([(point.value, point.low, point.high) for point in points.values()], (-1, 3)).T
    return Line(label, colour, list(points), values, form, (lows, highs), **look)


def _draw_line(axes: Axes, line: Line) -> None:
    x, y = np.atleast_1d(line.x, line.y)
    face = "white" if line.hollow else line.colour
    axes.plot(x, y, line.form, color=line.colour, markerfacecolor=face, linewidth=1.4, label=line.label)
    height = 0.91 if "--" in line.form else 0.96
    for place in x[np.isposinf(y)]:
        axes.text(place, height, "▲", color=line.colour, ha="center", transform=axes.get_xaxis_transform())
    if line.band is None or np.isposinf(y).all():
        return
    lows, highs = (np.column_stack([x, ends])[~np.isnan(np.asarray(line.band[0], float))] for ends in line.band)
    outline = np.concatenate([lows, highs[::-1]])
    # Only the finite ends set the scale, and an open interval runs to the edge.
    axes.update_datalim(outline)
    outline = np.minimum(outline, _BEYOND_THE_AXIS)
    shapes = [outline[outline[:, 0] == place] for place in lows[:, 0]] if line.bars else [outline]
    look: dict[str, Any] = {"linewidth": 1} if line.bars else {"alpha": 0.15, "linewidth": 0}
    for shape in filter(len, shapes):
        axes.add_artist(Polygon(shape, color=line.colour, **look))


def lines_figure(panels: Sequence[Panel], title: str = "", rows: int = 1) -> Canvas:
    """The panels of a row share their vertical axis if it has the same label in all of them."""
    columns = math.ceil(len(panels) / rows)
    shared = len({panel.settings.get("ylabel") for panel in panels}) == 1
    inches = (min(WIDE_INCHES, 6.2 + 2.1 * columns), 2.4 + 2.2 * rows)
    canvas = new_canvas(inches, title, nrows=rows, ncols=columns, sharey="row" if shared else False)
    for axes, panel in zip(canvas.panels, panels, strict=False):
        for line in panel.lines:
            _draw_line(axes, line)
        if panel.target is not None:
            axes.axhline(panel.target, color=GREY, linewidth=1, linestyle="--", label="target")
    for axes, panel in zip(canvas.panels, panels, strict=False):
        if not any(np.isfinite(other.dataLim.y0) for other in axes.get_shared_y_axes().get_siblings(axes)):
            axes.update_datalim([(1, 1)])  # an empty logarithmic axis has no range of its own
        axes.set(**panel.settings)
        plain_ticks(axes.xaxis)
        plain_ticks(axes.yaxis)
        if shared and axes not in canvas.panels[::columns]:
            axes.set_ylabel("")
    canvas.legend(columns=min(3, columns + 1))
    return canvas
