"""REINFORCE: learning curves by the number of environments, and the step cost from which processes pay."""

from __future__ import annotations

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.ticker import FuncFormatter
from numpy.typing import NDArray

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.render.formats import number
from plots.studies.ppo.learning import curve_over_seeds
from plots.studies.ppo.learning_figures import draw_curve
from plots.studies.reinforce.runs import Reinforce, busiest_worker_steps, training_returns, training_seconds
from plots.studies.reinforce.tables import time_rows
from prl.statistics import mean

_CURVES = (
    ("learning-n1", "1 environment", BLUE),
    ("learning-n4", "4 environments", GREEN),
    ("learning-n16", "16 environments", VERMILION),
    ("learning-n64", "64 environments", PURPLE),
    ("learning-capped-n1", "1 environment, episodes of at most 200 steps", SKY),
    ("learning-capped-n4", "4 environments, episodes of at most 200 steps", ORANGE),
)


def curve_figure(documents: Documents, records: RecordSet) -> Figure | None:
    reinforce = Reinforce(records)
    shown = [(cell, label, colour) for cell, label, colour in _CURVES if reinforce.runs(cell)]
    if not shown:
        return None
    name = "reinforce-curves"
    with style(name):
        drawing, axes = plt.subplots(figsize=(8.2, 4.4))
        for cell, label, colour in shown:
            runs = [dict(enumerate(training_returns(record), 1)) for record in reinforce.runs(cell).values()]
            curve = curve_over_seeds(runs, mean)
            draw_curve(axes, curve.steps, curve, f"{label} (n = {len(runs)})", colour)
        reported = [row["mean_return_after_200_epochs"] for row in documents.rows("D0.reinforce")]
        axes.plot([200] * len(reported), reported, "x", color=BLACK, markersize=8, label="reported after 200 epochs")
        axes.set(xlabel="epochs of 128 episodes", ylabel="mean return of the epoch's episodes", ylim=(0, None))
        axes.set_title("REINFORCE on CartPole: means over n seeds, with 95 % bands")
        axes.legend(loc="upper center", bbox_to_anchor=(0.5, -0.15), ncols=2, fontsize=9)
        return Figure(name, svg_bytes(drawing), "Episodes have at most 500 steps, or 200 where stated.", "Return by epoch")


def _speedups(reinforce: Reinforce, serial: str, pool: str, costs: NDArray[np.float64]) -> NDArray[np.float64]:
    """(A_1 + T N) / (A_W + T sum of the busiest workers' steps): totals as is, and a step that costs T."""

    def seconds(cell: str) -> NDArray[np.float64]:
        runs = list(reinforce.runs(cell).values())
        as_is = float(np.mean([training_seconds(record) for record in runs]))
        return as_is + costs * float(np.mean([busiest_worker_steps(record).sum() for record in runs]))

    return np.asarray(seconds(serial) / seconds(pool))


_POOLS = (
    ("processes-4", "serial", "4 processes, sampling", VERMILION, "o"),
    ("processes-4-split", "serial", "4 processes, sampling and gradients", PURPLE, "s"),
    ("processes-2", "serial-s2", "2 processes, sampling", BLUE, "^"),
    ("processes-2-split", "serial-s2", "2 processes, sampling and gradients", SKY, "v"),
)


def _microseconds(value: float, _: int) -> str:
    return "0" if value == 0 else number(value, 1) if value < 1000 else f"{number(value / 1000, 1)} ms"


def pool_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    reinforce = Reinforce(records)
    shown = [pool for pool in _POOLS if reinforce.runs(f"as_is-{pool[0]}") and reinforce.runs(f"as_is-{pool[1]}")]
    if not shown:
        return None
    name = "reinforce-pool"
    costs = np.concatenate([[0.0], np.geomspace(1e-8, 2e-3, 200)])
    at = {"as_is": 0.0, "busy": 1e6 * reinforce.cost_seconds, "wait": 1e6 * reinforce.cost_seconds}
    measured = [row for row in time_rows(experiment, documents, records) if row.speedup is not None]
    with style(name):
        drawing, axes = plt.subplots(figsize=(8.2, 4.4))
        for cell, serial, label, colour, marker in shown:
            axes.plot(1e6 * costs, _speedups(reinforce, f"as_is-{serial}", f"as_is-{cell}", costs), color=colour, linewidth=1.4)
            for row in (row for row in measured if row.definition["cell"] == cell):
                face, layer = ("white", 3) if reinforce.oversubscribed(f"{row.regime}-{cell}") else (colour, 4)
                axes.plot(at[row.regime], row.speedup.value, marker, color=colour, markerfacecolor=face, zorder=layer)
                axes.vlines(at[row.regime], row.speedup.low, row.speedup.high, color=colour, zorder=3)
            axes.plot([], [], color=colour, marker=marker, label=label)
        axes.axhline(1.0, color=BLACK, linewidth=0.9)
        axes.axvline(at["wait"], color=GREY, linewidth=1, linestyle="dashed", label="emulated cost of the reported minutes")
        axes.set_xscale("symlog", linthresh=0.01, linscale=0.5)
        axes.xaxis.set_major_formatter(FuncFormatter(_microseconds))
        axes.set(xlim=(-2e-3, 2e3), ylim=(0, 4.2), ylabel="speedup over the serial code")
        axes.set_xlabel("time for which a step blocks (µs, logarithmic; 0 is the native cost)")
        axes.set_title("REINFORCE in prl: lines are projected, and points come from timed epochs")
        caveat = "Bars are 95 % intervals. Hollow points had more busy workers than cores."
        axes.legend(loc="upper center", bbox_to_anchor=(0.5, -0.15), ncols=2, fontsize=9, title=caveat, title_fontsize=9)
        caption = "The lines follow from the seconds at native cost and the steps of the busiest worker."
        return Figure(name, svg_bytes(drawing), caption, "Speedup by the cost of a step")
