"""Figures of gossip: disagreement by meeting without learning, and return and disagreement over bytes."""

from __future__ import annotations

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.ticker import FuncFormatter, LogLocator, NullFormatter
from numpy.typing import NDArray

from experiments.criteria.definitions import Experiment
from plots.records import Record
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.verdicts.rules import Rules, evaluated
from plots.studies.gossip.mixing import LABELS, disagreements, expected_squared_factor, second_eigenvalue
from plots.studies.gossip.traffic import GOSSIPS, Traffic, includes_normaliser
from prl.statistics import bootstrap, interquartile_mean

_COLOURS = {
    "ring": BLUE, "hypercube": SKY, "exponential": GREEN, "one-peer": VERMILION, "random-pairs": ORANGE, "random-peer": PURPLE,
}  # fmt: skip
_LOWEST = 1e-10
_MEETINGS_SHOWN = 30
# Rows of the claim that the figure has, by the end of their cells' names.
_LINES = {"server": BLACK, "all-reduce": GREY, **_COLOURS, "free-pairs": ORANGE}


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
    axes.set_yscale("log")
    axes.set_ylim(_LOWEST, 3)
    axes.set_xlim(0, _MEETINGS_SHOWN)
    axes.set_title(f"{members} members")
    axes.set_xlabel("meetings")


def mixing_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    records = rules.seeds(experiment.parameters["cell"])
    if not records:
        return None
    name, sizes = "gossip-mixing", experiment.parameters["members"]
    with style(name):
        drawing, panels = plt.subplots(1, len(sizes), figsize=(10.4, 3.7), sharey=True, gridspec_kw={"wspace": 0.1})
        for axes, members in zip(panels, sizes, strict=True):
            _mixing_panel(axes, records, members)
        panels[0].set_ylabel("disagreement over the first")
        handles, labels = panels[0].get_legend_handles_labels()
        drawing.legend(handles, labels, loc="lower center", ncols=3, bbox_to_anchor=(0.5, -0.17), fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            f"Gossip without learning, root mean squares over {len(records)} seeds. Dotted: the slope of the second eigenvalue, "
            "through the last point; of random pairs the expectation, from the first. One-peer exponential graphs are exact after "
            "log2(n) meetings; 4 members after two different pairings, too. With 4 members ring, hypercube and static "
            "exponential graph have the same eigenvalue, 1/3, and lie on each other.",
            "Disagreement of members by number of gossip rounds, a panel for 4, 8 and 16 members, a line for each graph.",
        )


def _over_bytes(records: list[Record], messages: str, quantity: str) -> tuple[NDArray[np.float64], NDArray[np.float64]]:
    """Megabytes, and the quantity's interquartile mean over seeds, at each evaluation that all seeds have."""
    runs = []
    for record in records:
        traffic = Traffic(record, messages)
        runs.append([(traffic.at(float(p["steps"])) / 1e6, float(p[quantity])) for p in evaluated(record) if quantity in p])
    shortest = min(len(run) for run in runs)
    points = np.array([run[:shortest] for run in runs])
    values = [bootstrap([column], interquartile_mean).value for column in points[:, :, 1].T]
    return points[:, :, 0].mean(axis=0), np.array(values)


def _panels(rules: Rules, rows: list[Record]) -> tuple[plt.Figure, dict[str, Axes]]:
    """By the quantity of the curve that each shows. Disagreement gets one only where it is that of the weights."""
    labels = {"evaluation_return": "mean return of an evaluation"}
    if not any(includes_normaliser(record) for row in rows for record in rules.seeds(row["cell"])):
        labels["disagreement"] = "disagreement of the weights"
    drawing, panels = plt.subplot_mosaic([list(labels)], figsize=(10.4, 3.9), gridspec_kw={"wspace": 0.24})
    for quantity, axes in panels.items():
        axes.set_ylabel(labels[quantity])
        if quantity == "disagreement":
            axes.set_yscale("log")
        else:
            axes.set_ylim(0, 520)
    return drawing, panels


def bytes_figure(claim: Experiment, rules: Rules) -> Figure | None:
    rows = [row for row in claim.parameters["rows"] if rules.seeds(row["cell"])]
    shown = [(row, _LINES[end]) for row in rows if (end := row["cell"].partition("-")[2]) in _LINES]
    if not shown:
        return None
    name = "gossip-bytes"
    with style(name):
        drawing, panels = _panels(rules, rows)
        for quantity, axes in panels.items():
            for row, colour in shown:
                if quantity == "disagreement" and row["messages"] not in GOSSIPS:
                    continue
                megabytes, values = _over_bytes(rules.seeds(row["cell"]), row["messages"], quantity)
                dashes = "--" if row["messages"] == "pairs" else "-"
                label = f"{row['label']} (n = {len(rules.seeds(row['cell']))})"
                axes.plot(megabytes, values, color=colour, linestyle=dashes, label=label)
            axes.set_xscale("log")
            axes.xaxis.set_major_locator(LogLocator(subs=(1.0, 2.0, 5.0)))
            axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:,g}"))
            axes.xaxis.set_minor_formatter(NullFormatter())
            axes.set_xlabel("megabytes sent by all workers (logarithmic)")
        handles, labels = panels["evaluation_return"].get_legend_handles_labels()
        drawing.legend(handles, labels, loc="lower center", ncols=3, bbox_to_anchor=(0.5, -0.22), fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            "The return of A2C over the bytes that all four workers have sent. They synchronise after every update of "
            "80 steps. Lines are interquartile means over n seeds. All runs take the same number of steps, so a line "
            "that ends further left sends less.",
            "Learning curves over megabytes, a line for each synchronisation strategy.",
        )


def seconds_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    rows = [row for row in experiment.parameters["rows"] if rules.seeds(row["cell"])]
    if not rows:
        return None
    name = "gossip-seconds"
    with style(name):
        drawing, panels = _panels(rules, rows)
        for row, colour in zip(rows, (ORANGE, BLUE), strict=False):
            for record in rules.seeds(row["cell"]):
                seconds = [point["seconds"] for point in evaluated(record)]
                for quantity, axes in panels.items():
                    values = [point[quantity] for point in evaluated(record)]
                    axes.plot(seconds, values, color=colour, linewidth=1.2, label=row["label"])
        for axes in panels.values():
            axes.set_xlabel("seconds")
        by_label = dict(zip(*reversed(panels["evaluation_return"].get_legend_handles_labels()), strict=True))
        drawing.legend(by_label.values(), by_label.keys(), loc="lower center", ncols=2, bbox_to_anchor=(0.5, -0.12), fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            "Four workers, one of them four times slower, the same number of steps: a line for each launch. In rounds all wait "
            "for the slow one. Each worker anneals its learning rate over a quarter of all steps. In the asynchronous runs the fast "
            "workers therefore stop learning before the run ends.",
            "Learning curves over seconds for random pairs that are synchronous and asynchronous.",
        )
