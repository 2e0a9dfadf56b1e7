"""Figures of gossip: disagreement by meeting without learning, and return and disagreement over bytes."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray

from prl.study.definitions import Experiment
from prl.study.planning.table import Values
from prl.report.records import Record
from plots.render.blocks import Figure
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import LAVENDER, LIME, MODE_COLOURS, PINE, SALMON, SAND, SLATE, TURQUOISE
from plots.verdicts.rules import Rules, evaluated
from plots.gossip.mixing import LABELS, disagreements, expected_squared_factor, second_eigenvalue
from plots.gossip.traffic import Traffic, includes_normaliser
from prl.statistics import interquartile_mean

_COLOURS = {
    "ring": TURQUOISE, "hypercube": SLATE, "exponential": LIME, "one-peer": SALMON, "random-pairs": SAND, "random-peer": LAVENDER,
}  # fmt: skip
_LOWEST = 1e-10
_MEETINGS_SHOWN = 30
# The rows that get a learning curve, by the end of their cells' names.
_LINES = {"server": PINE, "all-reduce": MODE_COLOURS["all-reduce"], **_COLOURS, "free-pairs": SLATE, "mixing": SAND, "pairs": SLATE}


def _expected_line(relative: NDArray[np.float64], graph: str, members: int) -> NDArray[np.float64] | None:
    """With the slope that theory gives: of drawn pairs from the start, of a fixed graph through the last point shown."""
    meetings = np.arange(len(relative), dtype=float)
    if graph == "random-pairs":
        return np.asarray(np.sqrt(expected_squared_factor(members)) ** meetings)
    modulus = second_eigenvalue(graph, members)
    last = int(np.flatnonzero(relative > _LOWEST)[-1])
    return None if modulus is None else np.asarray(relative[last] * modulus ** (meetings - last))


def _mixing_panel(records: list[Record], members: int) -> Panel:
    lines = []
    for graph, colour in _COLOURS.items():
        seeds = np.array([disagreements(record, graph, members) for record in records])
        relative = np.sqrt(((seeds / seeds[:, :1]) ** 2).mean(axis=0))[: _MEETINGS_SHOWN + 1]
        lines.append(Line(LABELS[graph], colour, range(len(relative)), np.maximum(relative, _LOWEST / 10)))
        if (expected := _expected_line(relative, graph, members)) is not None:
            lines.append(Line("", colour, range(len(expected)), expected, ":"))
    labels = {"title": f"{members} workers", "xlabel": "gossip rounds", "ylabel": "disagreement relative to the start"}
    return Panel(lines, xlim=(0, _MEETINGS_SHOWN), yscale="log", ylim=(_LOWEST, 3), **labels)


def mixing_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    records = rules.seeds(experiment.parameters["cell"])
    if not records:
        return None
    panels = [_mixing_panel(records, members) for members in experiment.parameters["members"]]
    caption = f"Gossip without learning: root mean square of {len(records)} seeds, and theory (dotted). "
    caption += "With 4 workers, the ring, the hypercube and the static exponential graph have the same slope."
    return lines_figure("gossip-mixing", "", panels, caption, "Disagreement by gossip round, a line for each graph.")


def _curves(
    name: str, title: str, rules: Rules, rows: list[Values], unit: str, spent: Callable[[Values, Record, Record], float]
) -> Figure | None:
    """Return and disagreement over what is `spent` in a row's run up to a point of its curve."""
    rows = [row for row in rows if row["cell"].partition("-")[2] in _LINES and rules.seeds(row["cell"])]
    if not rows:
        return None
    scales = {"evaluation_return": "linear"}
    if not any(includes_normaliser(run) for row in rows for run in rules.seeds(row["cell"])):
        scales["disagreement"] = "log"
    across = {"xscale": "log", "xlabel": f"{unit} (logarithmic)"}
    panels = []
    for quantity, scale in scales.items():
        lines = []
        for row in rows:
            curves = []
            for run in rules.seeds(row["cell"]):
                points = [point for point in evaluated(run) if quantity in point]
                curves.append([(spent(row, run, point), point[quantity]) for point in points])
            if common := min(map(len, curves)):
                amounts, values = np.array([curve[:common] for curve in curves]).T
                label, colour = f"{row['label']} (n = {len(curves)})", _LINES[row["cell"].partition("-")[2]]
                lines.append(Line(label, colour, amounts.mean(axis=1), interquartile_mean(values)))
        panels.append(Panel(lines, yscale=scale, ylabel=quantity.replace("_", " "), **across))
    caption = "The lines are interquartile means over n seeds, without intervals. "
    caption += "All runs take the same number of steps. They clip their gradients, which can hurt small batches."
    return lines_figure(name, title, panels, caption, f"Return over {unit}.")


def bytes_figure(claim: Experiment, rules: Rules) -> Figure | None:
    def megabytes(row: Values, run: Record, point: Record) -> float:
        return Traffic(run, row["messages"]).at(point["steps"]) / 1e6

    rows = claim.parameters["rows"]
    return _curves("gossip-bytes", "A2C on CartPole-v1", rules, rows, "megabytes sent by all workers", megabytes)


def seconds_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    title = "One emulated slow worker among four"
    rows = experiment.parameters["rows"]
    return _curves("gossip-seconds", title, rules, rows, "seconds", lambda row, run, point: point["seconds"])
