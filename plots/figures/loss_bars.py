"""Bars of a speedup and of the losses that separate it from the ideal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from matplotlib.axes import Axes

from plots.estimates.losses import LOSS_COMPARISONS, ByComparison, losses_in
from plots.estimates.measured import FAILED_CHECK
from plots.figures.canvas import open_canvas
from plots.figures.drawing import BLACK
from plots.figures.stacked_bars import draw_bars
from plots.render.blocks import Figure
from plots.render.formats import number
from prl.losses import LOSS_NAMES

_CAPTION = (
    "Each bar is the measured speedup, which is also written at its end, and then the losses up to the ideal. "
    "A bar passes the ideal where slower work is negative: the same work then took less time than in the serial run."
)


def _draw_panel(axes: Axes, labels: Sequence[str], bars: Mapping[str, ByComparison]) -> float:
    """Returns where the longest bar ends."""
    parts = {}
    for words, comparison in zip(("speedup", *LOSS_NAMES.values()), LOSS_COMPARISONS, strict=True):
        parts[words] = [max(0.0, bars[label][comparison].value) if label in bars else 0.0 for label in labels]
    draw_bars(axes, labels, parts)
    ends = [sum(widths) for widths in zip(*parts.values(), strict=True)]
    for label, estimates in bars.items():
        row = labels.index(label)
        axes.plot(losses_in(estimates).ideal, row, "|", color=BLACK, markersize=14, label="ideal speedup")
        speedup = estimates["speedup"]
        text = number(speedup.value) + (f" ({FAILED_CHECK})" if speedup.faults else "")
        axes.annotate(text, (ends[row], row), xytext=(4, 0), textcoords="offset points", va="center", fontsize=9)
    return max(ends)


def loss_figure(name: str, panels: Mapping[str, Mapping[str, ByComparison]], baseline: str) -> Figure:
    """`panels` stand side by side under their titles, and have their bars by label."""
    labels = list(dict.fromkeys(label for bars in panels.values() for label in bars))
    inches = (max(8.2, 2.8 + 2.0 * len(panels)), 1.7 + 0.3 * len(labels))
    heading = f"Speedup over {baseline} and its losses, without intervals.\nThe number after a bar is its speedup."
    with open_canvas(name, inches, heading, ncols=len(panels), sharex=True, sharey=True) as canvas:
        longest = 0.0
        for axes, (title, bars) in zip(canvas.panels, panels.items(), strict=True):
            longest = max(longest, _draw_panel(axes, labels, bars))
            axes.set_title(title.replace(", ", ",\n", 1), fontsize=9.5)
        canvas.panels[0].set_xlim(0, longest * (1.1 if len(panels) == 1 else 1.3))
        canvas.legend(columns=4)
        return canvas.figure(_CAPTION, "Bars of each speedup and its losses.", fit=len(panels) == 1)
