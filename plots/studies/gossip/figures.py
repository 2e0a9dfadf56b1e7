"""Figures of gossip: disagreement by meeting without learning, and return and disagreement over bytes."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.ticker import LogLocator, NullFormatter
from numpy.typing import NDArray

from experiments.criteria.definitions import Experiment
from experiments.planning.table import Values
from plots.records import Record
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.verdicts.rules import Rules, evaluated
from plots.studies.gossip.mixing import LABELS, disagreements, expected_squared_factor, second_eigenvalue
from plots.studies.gossip.traffic import Traffic, includes_normaliser
from prl.statistics import interquartile_mean

_COLOURS = {
    "ring": BLUE, "hypercube": SKY, "exponential": GREEN, "one-peer": VERMILION, "random-pairs": ORANGE, "random-peer": PURPLE,
}  # fmt: skip
_LOWEST = 1e-10
_MEETINGS_SHOWN = 30
# The rows that get a learning curve, by the end of their cells' names.
_LINES = {"server": BLACK, "all-reduce": GREY, **_COLOURS, "free-pairs": SKY, "mixing": ORANGE, "pairs": SKY}


def _expected_line(relative: NDArray[np.float64], graph: str, members: int) -> NDArray[np.float64] | None:
    """With the slope that theory gives: of drawn pairs from the start, of a fixed graph through the last point shown."""
    meetings = np.arange(len(relative), dtype=float)
    if graph == "random-pairs":
        return np.asarray(np.sqrt(expected_squared_factor(members)) ** meetings)
    modulus = second_eigenvalue(graph, members)
    last = int(np.flatnonzero(relative > _LOWEST)[-1])
    return None if modulus is None else np.asarray(relative[last] * modulus ** (meetings - last))


def _mixing_panel(axes: Axes, records: list[Record], members: int) -> None:
    for graph, colour in _COLOURS.items():
        seeds = np.array([disagreements(record, graph, members) for record in records])
        relative = np.sqrt(((seeds / seeds[:, :1]) ** 2).mean(axis=0))[: _MEETINGS_SHOWN + 1]
        axes.plot(np.arange(len(relative)), np.maximum(relative, _LOWEST / 10), color=colour, label=LABELS[graph])
        if (line := _expected_line(relative, graph, members)) is not None:
            axes.plot(np.arange(len(line)), line, color=colour, linewidth=1, linestyle=(0, (2, 2)))
    axes.set(title=f"{members} workers", xlabel="gossip rounds", xlim=(0, _MEETINGS_SHOWN))
    axes.set(yscale="log", ylim=(_LOWEST, 3))


def mixing_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    records = rules.seeds(experiment.parameters["cell"])
    if not records:
        return None
    name, sizes = "gossip-mixing", experiment.parameters["members"]
    with style(name):
        drawing, panels = plt.subplots(1, len(sizes), figsize=(10.4, 4.4), sharey=True, layout="constrained")
        for axes, members in zip(panels, sizes, strict=True):
            _mixing_panel(axes, records, members)
        panels[0].set_ylabel("disagreement relative to the start")
        drawing.suptitle(f"Gossip without learning: root mean square of {len(records)} seeds, and theory (dotted)")
        drawing.legend(*panels[0].get_legend_handles_labels(), loc="outside lower center", ncols=3, fontsize=9)
        caption = "With 4 workers, the ring, the hypercube and the static exponential graph have the same slope."
        return Figure(name, svg_bytes(drawing), caption, "Disagreement by gossip round, a line for each graph.")


def _curves(
    name: str, title: str, rules: Rules, rows: list[Values], unit: str, spent: Callable[[Values, Record, Record], float]
) -> Figure | None:
    """Return and disagreement over what is `spent` in a row's run up to a point of its curve."""
    rows = [row for row in rows if row["cell"].partition("-")[2] in _LINES and rules.seeds(row["cell"])]
    if not rows:
        return None
    quantities = ["evaluation_return"]
    if not any(includes_normaliser(run) for row in rows for run in rules.seeds(row["cell"])):
        quantities.append("disagreement")
    with style(name):
        drawing, panels = plt.subplot_mosaic([quantities], figsize=(10.4, 4.4), layout="constrained")
        for quantity, axes in panels.items():
            for row in rows:
                runs = rules.seeds(row["cell"])
                colour = _LINES[row["cell"].partition("-")[2]]
                curves = []
                for run in runs:
                    points = [point for point in evaluated(run) if quantity in point]
                    curves.append([(spent(row, run, point), point[quantity]) for point in points])
                if common := min(map(len, curves)):
                    amounts, values = np.array([curve[:common] for curve in curves]).T
                    label = f"{row['label']} (n = {len(runs)})"
                    axes.plot(amounts.mean(axis=1), interquartile_mean(values), color=colour, label=label)
            axes.set(xscale="log", xlabel=f"{unit} (logarithmic)", ylabel=quantity.replace("_", " "))
            axes.set_yscale("log" if quantity == "disagreement" else "linear")
            axes.xaxis.set_major_locator(LogLocator(subs=(1.0, 2.0, 5.0)))
            axes.xaxis.set_major_formatter("{x:,g}")
            axes.xaxis.set_minor_formatter(NullFormatter())
        drawing.suptitle(f"{title}: interquartile means over n seeds, without intervals")
        drawing.legend(*drawing.axes[0].get_legend_handles_labels(), loc="outside lower center", ncols=3, fontsize=9)
        return Figure(name, svg_bytes(drawing), "All runs take the same number of steps.", f"Return over {unit}.")


def bytes_figure(claim: Experiment, rules: Rules) -> Figure | None:
    def megabytes(row: Values, run: Record, point: Record) -> float:
        return Traffic(run, row["messages"]).at(point["steps"]) / 1e6

    rows = claim.parameters["rows"]
    return _curves("gossip-bytes", "A2C on CartPole-v1", rules, rows, "megabytes sent by all workers", megabytes)


def seconds_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    title = "One emulated slow worker among four"
    rows = experiment.parameters["rows"]
    return _curves("gossip-seconds", title, rules, rows, "seconds", lambda row, run, point: point["seconds"])
