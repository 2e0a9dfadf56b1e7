"""The searches of D0.c4 over their seconds: when trials begin, and when one first gets to the target."""

from __future__ import annotations

from matplotlib import pyplot as plt

from experiments.criteria.definitions import Experiment
from plots.render.blocks import Figure
from plots.figures.drawing import BLUE, GREY, ORANGE, VERMILION, style, svg_bytes
from plots.verdicts.rules import Rules


def search_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """A bar a launch, in the searches' order."""
    parameters = experiment.parameters
    searches = (
        (parameters["one"], "random search,\none trial at a time", GREY),
        (parameters["two"], "random search,\ntwo at once", BLUE),
        (parameters["halving"], "successive halving,\ntwo at once", ORANGE),
    )
    if not all(rules.seeds(cell) for cell, _, _ in searches):
        return None
    name = "task-parallelism-searches"
    with style(name):
        launches = max(len(rules.seeds(cell)) for cell, _, _ in searches)
        drawing, axes = plt.subplots(figsize=(8.2, 0.24 * launches * len(searches) + 1.6))
        for at, (cell, _, colour) in enumerate(searches):
            for launch, record in enumerate(rules.seeds(cell)):
                height = -at - 0.8 * (launch + 0.5) / launches
                axes.barh(height, record["seconds"]["total"], 0.6 / launches, color=colour, alpha=0.45)
                starts = [model["started"] for model in record["models"]]
                axes.plot(starts, [height] * len(starts), "|", color="#1b1f24", markersize=4, markeredgewidth=0.8)
                found = [model["reached"] for model in record["models"] if model["reached"] is not None]
                axes.plot(found, [height] * len(found), "o", color=VERMILION, markersize=4)
        axes.plot([], [], "|", color="#1b1f24", label="a trial begins")
        axes.plot([], [], "o", color=VERMILION, markersize=4, label="a trial gets to 475")
        axes.set_yticks([-at - 0.4 for at in range(len(searches))], [label for _, label, _ in searches])
        axes.grid(axis="y", visible=False)
        axes.set_xlim(left=0)
        axes.set_xlabel("seconds since the search began")
        axes.legend(fontsize=8.5, ncol=2, loc="lower right", bbox_to_anchor=(1.0, 1.0))
        caption = "Each bar is one search. Halving tries 18 settings, most of them for a ninth of the rounds."
        return Figure(name, svg_bytes(drawing), caption, "When each search's trials begin and reach the target.")
