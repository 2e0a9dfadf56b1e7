"""REINFORCE: learning curves by the number of environments, and the step cost from which processes pay."""

from __future__ import annotations

import numpy as np
from matplotlib.scale import SymmetricalLogScale
from numpy.typing import NDArray

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from prl.report.figures.curves import Line, Panel, lines_figure, line_through
from prl.report.figures.drawing import BLACK, GREY, LAVENDER, LIME, MODE_COLOURS, SALMON, SAND, SLATE, TURQUOISE
from plots.ppo.learning import curve_over_seeds
from plots.reinforce.runs import Reinforce, busiest_worker_steps, training_returns, training_seconds
from plots.reinforce.tables import time_rows
from prl.statistics import mean

_CURVES = (
    ("learning-n1", "1 environment", SLATE),
    ("learning-n4", "4 environments", LIME),
    ("learning-n16", "16 environments", SALMON),
    ("learning-n64", "64 environments", LAVENDER),
    ("learning-capped-n1", "1 environment, episodes of at most 200 steps", TURQUOISE),
    ("learning-capped-n4", "4 environments, episodes of at most 200 steps", SAND),
)


def curve_figure(documents: Documents, records: RecordSet) -> Figure | None:
    reinforce = Reinforce(records)
    lines = []
    for cell, label, colour in _CURVES:
        if runs := [dict(enumerate(training_returns(record), 1)) for record in reinforce.runs(cell).values()]:
            curve = curve_over_seeds(runs, mean)
            label += f" (n = {len(runs)})"
            lines.append(Line(label, colour, curve.steps, curve.value, band=(curve.low, curve.high)))
    if not lines:
        return None
    reported = [row["mean_return_after_200_epochs"] for row in documents.rows("D0.reinforce")]
    lines.append(Line("reported after 200 epochs", BLACK, [200] * len(reported), reported, "x"))
    panel = Panel(lines, xlabel="epochs of 128 episodes", ylabel="mean return of the epoch's episodes", ylim=(0, None))
    caption = "REINFORCE on CartPole: means over n seeds, with 95 % bands. "
    caption += "Episodes have at most 500 steps, or 200 where stated."
    return lines_figure("reinforce-curves", "", [panel], caption, "Return by epoch")


def _speedups(reinforce: Reinforce, serial: str, pool: str, costs: NDArray[np.float64]) -> NDArray[np.float64]:
    """(A_1 + T N) / (A_W + T sum of the busiest workers' steps): totals as is, and a step that costs T."""

    def seconds(cell: str) -> NDArray[np.float64]:
        runs = list(reinforce.runs(cell).values())
        as_is = float(np.mean([training_seconds(record) for record in runs]))
        return as_is + costs * float(np.mean([busiest_worker_steps(record).sum() for record in runs]))

    return np.asarray(seconds(serial) / seconds(pool))


_POOLS = (
    ("processes-4", "serial", "4 processes, sampling", "processes", "o", "-"),
    ("processes-4-split", "serial", "4 processes, sampling and gradients", "all-reduce", "s", "-"),
    ("processes-2", "serial-s2", "2 processes, sampling", "processes", "^", "-."),
    ("processes-2-split", "serial-s2", "2 processes, sampling and gradients", "all-reduce", "v", "-."),
)


def pool_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    reinforce = Reinforce(records)
    shown = [pool for pool in _POOLS if reinforce.runs(f"as_is-{pool[0]}") and reinforce.runs(f"as_is-{pool[1]}")]
    if not shown:
        return None
    costs = np.concatenate([[0.0], np.geomspace(1e-8, 2e-3, 200)])
    at = {"as_is": 0.0, "busy": 1e6 * reinforce.cost_seconds, "wait": 1e6 * reinforce.cost_seconds}
    measured = [row for row in time_rows(experiment, documents, records) if row.speedup is not None]
    lines = [Line("", BLACK, [0, 1e6 * costs[-1]], [1, 1], ":")]
    for cell, serial, label, mode, marker, dashes in shown:
        colour = MODE_COLOURS[mode]
        projected = _speedups(reinforce, f"as_is-{serial}", f"as_is-{cell}", costs)
        lines.append(Line("", colour, 1e6 * costs, projected, dashes))
        lines.append(Line(label, colour, [], [], marker + dashes))  # the legend shows the line with its points' marker
        for row in (row for row in measured if row.definition["cell"] == cell):
            hollow = reinforce.oversubscribed(f"{row.regime}-{cell}")
            lines.append(line_through("", colour, {at[row.regime]: row.speedup}, marker, bars=True, hollow=hollow))
    lines.append(Line("emulated cost of the reported minutes", GREY, [at["wait"]] * 2, [0, 4.2], "--"))
    scale = SymmetricalLogScale(None, linthresh=0.01, linscale=0.5)
    across, up = "time for which a step blocks (µs, logarithmic; 0 is the native cost)", "speedup over the serial code"
    panel = Panel(lines, xscale=scale, xlim=(-2e-3, 2e3), ylim=(0, 4.2), xlabel=across, ylabel=up)
    title = "Lines are projected, and step costs are emulated"
    caption = "The speedup of REINFORCE in prl. Points come from timed epochs, and bars are 95 % intervals. "
    caption += "Hollow points had more busy workers than cores. "
    caption += "The lines follow from the seconds at native cost and the steps of the busiest worker."
    return lines_figure("reinforce-pool", title, [panel], caption, "Speedup by the cost of a step")
