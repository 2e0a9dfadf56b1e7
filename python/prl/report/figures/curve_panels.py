"""Learning curves side by side, a panel for each configuration with the others faint behind it."""

from __future__ import annotations

import math
from collections.abc import Mapping

from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import SLATE
from plots.render.blocks import Figure
from plots.verdicts.rules import Rules

_POINTS = 40
_PANELS_ACROSS = 3


def curve_panels(
    name: str, subject: str, rules: Rules, labels: Mapping[str, str], axis: str, target: float
) -> Figure | None:
    """Draws a panel for each configuration in `labels`, which gives its title. `axis` is 'steps' or 'seconds'."""
    curves = {cell: rules.curve(cell, axis, _POINTS) for cell in labels if rules.seeds(cell)}
    if not curves:
        return None
    unit = "environment steps" if axis == "steps" else "training seconds"
    others = [Line("the other panels", "#d5dade", curve.steps, curve.value) for curve in curves.values()]
    settings = {"xlabel": f"{unit} (logarithmic)", "xscale": "log", "ylabel": "evaluation return"}
    panels = []
    for cell, curve in curves.items():
        line = Line("", SLATE, curve.steps, curve.value, band=(curve.low, curve.high))
        panels.append(Panel([*others, line], target, title=labels[cell], **settings))
    caption = f"{subject}: interquartile means over seeds, with 95 % bands. Each panel has one configuration."
    rows = math.ceil(len(panels) / _PANELS_ACROSS)
    return lines_figure(name, "", panels, caption, f"Return over {unit}.", rows)
