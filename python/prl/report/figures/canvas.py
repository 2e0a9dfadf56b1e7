"""The panels on which a figure is drawn, and the steps that finish it."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cache
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.axis import Axis, XAxis
from matplotlib.figure import Figure as Drawing
from matplotlib.ticker import FixedLocator, LogLocator, NullLocator

from prl.report.figures.drawing import has_user_size, style, svg_bytes
from prl.report.figures.user_style import PHONE_INCHES as PHONE_INCHES
from plots.render.blocks import Figure

WIDE_INCHES = 12.4  # fills the HTML page
_PHONE_TITLE_LETTERS = 56


@dataclass(frozen=True)
class Canvas:
    name: str
    drawing: Drawing
    panels: list[Axes]  # row by row

    def legend(self, columns: int = 3, note: str = "") -> None:
        """Adds one legend below all panels, which has each of their labels once."""
        handles: dict[str, Any] = {}
        for axes in self.panels:
            handles |= {label: handle for handle, label in zip(*axes.get_legend_handles_labels(), strict=True)}
        if handles:
            legend = self.drawing.legend(
                handles.values(), list(handles), loc="outside lower center", ncols=columns, fontsize=9
            )
            legend.set_title(note)
            legend.get_title().set_fontsize(9)

    def figure(self, caption: str, description: str, fit: bool = False) -> Figure:
        """Finishes the drawing. With `fit`, the figure keeps to the width that a user's style asks for."""
        for axes in self.panels:
            if not axes.has_data() and not axes.get_xlabel():
                axes.remove()  # a grid's last row may have panels to spare
        return Figure(self.name, svg_bytes(self.drawing, fit=fit), caption, description)


@contextmanager
def open_canvas(name: str, inches: tuple[float, float], title: str = "", **grid: Any) -> Iterator[Canvas]:
    """Opens an empty figure. `grid` has the options of Matplotlib's subplots(), such as `ncols` and `sharey`."""
    with style(name):
        drawing, panels = plt.subplots(figsize=inches, squeeze=False, layout="constrained", **grid)
        if inches[0] <= PHONE_INCHES:
            title = "\n".join(textwrap.fill(line, _PHONE_TITLE_LETTERS) for line in title.splitlines())
        if title:
            drawing.suptitle(title, fontsize=10.5)
        yield Canvas(name, drawing, list(panels.flat))


def for_both_widths(draw: Callable[[bool], Figure]) -> Figure:
    """Returns a figure with one layout for phones and one for wide windows. `draw(True)` draws the wide one."""
    figure = draw(False)
    return figure if has_user_size() else replace(figure, wide=cache(lambda: draw(True).svg))


def plain_ticks(axis: Axis) -> None:
    """Labels a finished logarithmic axis with plain numbers, and a short one also at 2 and 5 times a power of ten."""
    if axis.get_scale() == "linear":
        return
    low, high = axis.get_view_interval()
    # Labels side by side need more room than labels above each other.
    longest = 40 if isinstance(axis, XAxis) else 500
    if high < longest * low and not isinstance(axis.get_major_locator(), FixedLocator):
        axis.set_major_locator(LogLocator(subs=(1, 2, 5)))
    axis.set_major_formatter("{x:,.10g}")
    axis.set_minor_locator(NullLocator())
