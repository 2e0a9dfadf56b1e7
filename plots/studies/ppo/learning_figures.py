"""Learning curves over steps and over seconds."""

from __future__ import annotations

from typing import Any

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents, load_documents
from plots.studies.ppo.learning import Curve, Learning
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.studies.ppo.convergence_tables import measured_rows
from plots.studies.ppo.timing import Timing
from plots.studies.ppo.timing_figures import TITLES

_CURVES = (
    ("learning.document-n1", "the report's settings, 1 environment", BLUE),
    ("learning.document-n4", "the report's settings, 4 environments", ORANGE),
    ("learning.d4-n1", "preset d4, 1 environment", GREEN),
    ("learning.d4-n4", "preset d4, 4 environments", BLACK),
    ("learning.d4-n16", "preset d4, 16 environments", VERMILION),
    ("learning.faithful-n4", "best faithful (the document's design)", SKY),
    ("learning.best-n4", "best with deviations", PURPLE),
)
# The last two lie on each other where processes and ranks are equally fast: dashes show both.
_LINES = ((BLUE, "solid"), (ORANGE, "solid"), (VERMILION, (0, (3, 3))))


def draw_curve(axes: Axes, x: np.ndarray, curve: Curve, label: str, colour: str, dashes: Any = "solid") -> None:
    axes.plot(x, curve.value, color=colour, linestyle=dashes, label=label)
    axes.fill_between(x, curve.low, curve.high, color=colour, alpha=0.18, linewidth=0)


def curves_over_steps(experiment: Experiment, records: RecordSet, documents: Documents | None = None) -> Figure | None:
    learning = Learning(records)
    shown = [(curve, label, colour) for cell, label, colour in _CURVES if (curve := learning.curve(cell)) and len(curve.steps)]
    if not shown:
        return None
    threshold, theirs = experiment.parameters["threshold_return"], (documents or load_documents()).rows(experiment.id)
    name = "learning-over-steps"
    with style(name):
        drawing, axes = plt.subplots(figsize=(8.2, 4.4))
        for curve, label, colour in shown:
            draw_curve(axes, curve.steps / 1e3, curve, label, colour)
        axes.axhline(threshold, color=GREY, linewidth=1, linestyle="dashed")
        steps, returns = zip(*((row["steps_to_minus_200"] / 1e3, row["final_mean_reward"]) for row in theirs), strict=True)
        axes.plot(steps, [threshold] * len(steps), "x", color=BLACK, markersize=8, label="reported steps to −200")
        last = max(curve.steps[-1] for curve, _, _ in shown) / 1e3
        axes.plot([1.03 * last] * len(returns), returns, "<", color=BLACK, label="reported final returns (steps not stated)")
        if learning.optimum:
            axes.axhline(learning.optimum["mean_return"], color=BLACK, linewidth=0.8, label="best possible mean return")
        axes.set(xlabel="environment steps (thousands)", ylabel="mean return of an evaluation", xlim=(0, None))
        axes.set_title("PPO on Pendulum-v1: interquartile means over seeds, with 95 % bands")
        axes.legend(loc="lower right", fontsize=9)
        return Figure(name, svg_bytes(drawing), "All modes with equal environments follow one curve.", "Return over steps")


def curves_over_seconds(experiment: Experiment, records: RecordSet) -> Figure | None:
    learning = Learning(records)
    rows = [row for row in measured_rows(experiment, records) if "document" in row and not row.get("best_case")]
    if not any(learning.seeds(row["cell"]) for row in rows):
        return None
    name = "learning-over-seconds"
    with style(name):
        drawing, panels = plt.subplots(1, 2, figsize=(8.6, 3.7), sharey=True, gridspec_kw={"wspace": 0.1})
        for axes, timing in zip(panels, (Timing(records, "as_is"), Timing(records, "wait")), strict=True):
            for row, (colour, dashes) in zip(rows, _LINES, strict=True):
                curve, cell = learning.curve(row["cell"]), row["rounds"][timing.regime]
                speed = timing.speed(cell)
                if curve and speed and not timing.oversubscribed(cell):
                    draw_curve(axes, curve.steps / speed.value, curve, row["label"], colour, dashes)
                else:
                    axes.plot([], [], " ", label=f"{row['label']}: {'too few cores' if curve and speed else 'not run'}")
            axes.axhline(experiment.parameters["threshold_return"], color=GREY, linewidth=1, linestyle="dashed")
            axes.set(title=TITLES[timing.regime], xlabel="seconds, projected from the steps/s", xlim=(0, None))
            axes.legend(loc="lower right", fontsize=8, title="bands: 95 % over seeds", title_fontsize=8)
        panels[0].set_ylabel("mean return of an evaluation")
        caption = "The seconds are the steps divided by each mode's steps/s, whose uncertainty the bands leave out."
        return Figure(name, svg_bytes(drawing), caption, "Return over seconds")
