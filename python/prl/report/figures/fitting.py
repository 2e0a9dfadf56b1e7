"""Fits a grid of panels into the width that a user's style asks for, with its labels and legends."""

from __future__ import annotations

import textwrap

from matplotlib.axes import Axes
from matplotlib.figure import Figure as Drawing
from matplotlib.legend import Legend
from matplotlib.text import Text

_POINTS_PER_INCH = 72
# Shares of the figure's width.
_BAR_LABELS = 0.36
_LEGEND_LABELS = 0.7


def _wrapped(text: Text, pixels: float) -> str:
    width = text.get_window_extent().width
    words = text.get_text()
    return textwrap.fill(words, max(8, int(len(words) * pixels / width))) if width > pixels else words


def _narrow_legend(axes: Axes, wide: Legend, pixels: float) -> Legend:
    """Replaces a legend by one with as many columns as fit into `pixels`."""
    handles, _ = axes.get_legend_handles_labels()
    labels = [_wrapped(text, _LEGEND_LABELS * pixels) for text in wide.get_texts()]
    size = wide.get_texts()[0].get_fontsize()
    for columns in (4, 3, 2, 1):
        legend = axes.legend(handles, labels, ncols=columns, fontsize=size, loc="upper center", columnspacing=1)
        if legend.get_window_extent().width < 0.97 * pixels:
            break
    return legend


def fit_to_width(drawing: Drawing) -> None:
    """Each row of panels gets the style's height, or what its bars need, and has its legend below it."""
    # The SVG renderer measures text at this resolution.
    drawing.set_dpi(_POINTS_PER_INCH)
    drawing.set_layout_engine("none")
    while drawing.legends:
        drawing.axes[0].legend(fontsize=drawing.legends.pop().get_texts()[0].get_fontsize())
    width, height = drawing.bbox.size
    rows = len({axes.get_position().y0 for axes in drawing.axes})
    columns = len(drawing.axes) // rows
    legends = {}
    for axes in drawing.axes:
        if axes.yaxis_inverted() and (labels := axes.get_yticklabels()):
            labels = axes.set_yticklabels([_wrapped(label, _BAR_LABELS * width) for label in labels])
            height = max(height, 1.15 * (len(labels) + 2) * max(label.get_window_extent().height for label in labels))
        axes.xaxis.label.set_text(_wrapped(axes.xaxis.label, 0.55 * width / columns))
        if (legend := axes.get_legend()) and legend.get_texts():
            legends[axes] = _narrow_legend(axes, legend, width)
            legends[axes].set_in_layout(False)
    gap = max((legend.get_window_extent().height for legend in legends.values()), default=0)
    drawing.set_figheight((rows * height + (rows - 1) * gap) / drawing.dpi)
    font_pixels = float(Text().get_fontsize())
    # The first layout changes the ticks, and the second makes room for the new ones.
    for _ in range(2):
        drawing.tight_layout(pad=0.3, w_pad=0.8, h_pad=1.5 + gap / font_pixels)
    for axes, legend in legends.items():
        row = [other for other in drawing.axes if other.get_position().y0 == axes.get_position().y0]
        bottom = min(box.y0 for other in row if (box := other.get_tightbbox()))
        legend.set_bbox_to_anchor((0.5, bottom / drawing.bbox.height), drawing.transFigure)
        legend.set_in_layout(True)
