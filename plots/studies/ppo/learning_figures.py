"""Learning curves over steps and over seconds."""

from __future__ import annotations

from typing import Any

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.ticker import FixedLocator, FuncFormatter, NullLocator

from experiments.criteria.definitions import REGIME_NAMES, Experiment
from experiments.criteria.documents import Documents, load_documents
from plots.studies.ppo.learning import Curve, Learning
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.studies.ppo.convergence_tables import measured_rows
from plots.studies.ppo.timing import Timing, rate

_CURVES = (
    ("learning.document-n1", "the report's settings, 1 environment", BLUE),
    ("learning.document-n4", "the report's settings, 4 environments", ORANGE),
    ("learning.d4-n1", "preset d4, 1 environment", GREEN),
    ("learning.d4-n4", "preset d4, 4 environments", BLACK),
    ("learning.d4-n16", "preset d4, 16 environments", VERMILION),
    ("learning.faithful-n4", "best faithful (the document's design)", SKY),
    ("learning.best-n4", "best with deviations", PURPLE),
    ("learning.tuned-n16", "preset tuned, 16 environments", GREY),
)
# The last two lie on each other where processes and ranks are equally fast: dashes show both.
_LINES = ((BLUE, "solid"), (ORANGE, "solid"), (VERMILION, (0, (3, 3))))


def _draw(axes: Axes, x: np.ndarray, curve: Curve, colour: str, dashes: Any = "solid") -> None:
    axes.plot(x, curve.value, color=colour, linestyle=dashes)
    if not np.isnan(curve.low).any():
        axes.fill_between(x, curve.low, curve.high, color=colour, alpha=0.18, linewidth=0)


def _threshold(axes: Axes, value: float, text: str) -> None:
    axes.axhline(value, color=GREY, linewidth=1, linestyle=(0, (4, 3)))
    axes.annotate(text, (0, value), xycoords=("axes fraction", "data"), xytext=(4, 3), textcoords="offset points",
                  color="#59636e", fontsize=8.5)  # fmt: skip


def curves_over_steps(experiment: Experiment, records: RecordSet, documents: Documents | None = None) -> Figure | None:
    learning = Learning(records)
    curves = [(learning.curve(cell), label, colour) for cell, label, colour in _CURVES]
    shown = [(curve, label, colour) for curve, label, colour in curves if curve is not None and len(curve.steps)]
    if not shown:
        return None
    name = "learning-over-steps"
    with style(name):
        drawing, axes = plt.subplots(figsize=(8.2, 4.4))
        for curve, label, colour in shown:
            _draw(axes, curve.steps / 1e3, curve, colour)
            axes.plot([], [], color=colour, label=label)
        threshold, theirs = experiment.parameters["threshold_return"], (documents or load_documents()).rows(experiment.id)
        _threshold(axes, threshold, "")
        first, last = min(curve.steps[0] for curve, _, _ in shown) / 1e3, max(curve.steps[-1] for curve, _, _ in shown) / 1e3
        axes.plot([row["steps_to_minus_200"] / 1e3 for row in theirs], [threshold] * len(theirs), "x", color=BLACK,
                  markersize=8, label="reported: steps to −200")  # fmt: skip
        axes.plot([last] * len(theirs), [row["final_mean_reward"] for row in theirs], "<", color=BLACK, clip_on=False,
                  label="reported: final returns, steps not stated")  # fmt: skip
        if learning.optimum:
            axes.axhline(learning.optimum["mean_return"], color=BLACK, linewidth=0.8, label="best possible mean return")
        axes.set_xscale("log")
        axes.xaxis.set_major_locator(FixedLocator([step * 10**power for power in range(4) for step in (1, 2, 5)]))
        axes.xaxis.set_minor_locator(NullLocator())
        axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g}"))
        axes.set_xlim(first, last)
        axes.set_xlabel("environment steps (thousands, logarithmic)")
        axes.set_ylabel("mean return of an evaluation")
        axes.legend(loc="upper center", bbox_to_anchor=(0.5, -0.15), ncols=2, fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            "Learning curves: interquartile mean over seeds with its 95 % band, mean action. All collection "
            "modes with the same number of environments follow the same curve.",
            "Return of evaluations over environment steps, with the document's points.",
        )


def curves_over_seconds(experiment: Experiment, records: RecordSet) -> Figure | None:
    learning = Learning(records)
    rows = [row for row in measured_rows(experiment, records) if "document" in row and not row.get("best_case")]
    regimes = ("as_is", "wait")
    if not any(learning.seeds(row["cell"]) for row in rows):
        return None
    name = "learning-over-seconds"
    with style(name):
        drawing, panels = plt.subplots(1, 2, figsize=(8.6, 3.7), sharey=True, gridspec_kw={"wspace": 0.1})
        for axes, regime in zip(panels, regimes, strict=True):
            timing = Timing(records, regime)
            longest = 0.0
            for row, (colour, dashes) in zip(rows, _LINES, strict=True):
                curve, cell = learning.curve(row["cell"]), row["rounds"][regime]
                if curve is None or not timing.launches(cell):
                    continue
                seconds = curve.steps / timing.typical(cell, rate)
                longest = max(longest, seconds[-1])
                _draw(axes, seconds, curve, colour, dashes)
                axes.plot([], [], color=colour, linestyle=dashes, label=row["label"])
            _threshold(axes, experiment.parameters["threshold_return"], "threshold −200" if axes is panels[0] else "")
            axes.set_title(REGIME_NAMES[regime])
            axes.set_xlabel("seconds (composed)")
            axes.set_xlim(0, longest if longest > 0 else 1)
        panels[0].set_ylabel("mean return of an evaluation")
        panels[1].legend(loc="lower right", fontsize=8.5)
        return Figure(
            name,
            svg_bytes(drawing),
            "The same curves over seconds. The seconds are the steps divided by each mode's measured steps/s.",
            "Return of evaluations over composed seconds, at native cost and with blocking steps, by collection mode.",
        )
