"""Learning curves side by side, a panel for each configuration with the others faint behind it."""

from __future__ import annotations

import math
from collections.abc import Mapping

from matplotlib import pyplot as plt

from plots.figures.drawing import BLUE, GREY, style, svg_bytes
from plots.render.blocks import Figure
from plots.verdicts.rules import Rules

_POINTS = 40
_PANELS_ACROSS = 4


def curve_panels(
    name: str, subject: str, rules: Rules, labels: Mapping[str, str], axis: str, target: float
) -> Figure | None:
    """`labels` are those of the configurations, and `axis` is 'steps' or 'seconds'."""
    curves = {cell: rules.curve(cell, axis, _POINTS) for cell in labels if rules.seeds(cell)}
    if not curves:
        return None
    unit = "environment steps" if axis == "steps" else "training seconds"
    down = math.ceil(len(curves) / _PANELS_ACROSS)
    across = math.ceil(len(curves) / down)
    with style(name):
        drawing = plt.figure(figsize=(max(2.5 * across, 7), 2 * down + 0.8), layout="constrained")
        for place, (cell, curve) in enumerate(curves.items(), 1):
            axes = drawing.add_subplot(down, across, place, xscale="log", title=labels[cell])
            for other in curves.values():
                axes.plot(other.steps, other.value, color="#d5dade", linewidth=1)
            axes.plot(curve.steps, curve.value, color=BLUE)
            axes.fill_between(curve.steps, curve.low, curve.high, color=BLUE, alpha=0.14, linewidth=0)
            axes.axhline(target, color=GREY, linewidth=1, linestyle="--")
            axes.sharex(drawing.axes[0])
            axes.sharey(drawing.axes[0])
            axes.tick_params(which="minor", labelbottom=False)
        drawing.suptitle(f"{subject}: interquartile means over seeds, with 95 % bands", fontsize=10.5)
        drawing.supxlabel(f"{unit} (logarithmic)", fontsize=10)
        drawing.supylabel("evaluation return", fontsize=10)
        caption = "The other panels' curves are grey, and the target return is dashed."
        return Figure(name, svg_bytes(drawing), caption, f"Learning curves over {unit}.")
