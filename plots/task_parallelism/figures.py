"""The searches of D0.c4 over their seconds: when trials begin, and when one first gets to the target."""

from __future__ import annotations

from prl.study.definitions import Experiment
from plots.render.blocks import Figure
from prl.report.figures.canvas import open_canvas
from prl.report.figures.stacked_bars import label_rows
from prl.report.figures.drawing import BLACK, GREY, SALMON, SAND, SLATE
from plots.verdicts.rules import Rules


def search_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """A bar a launch, in the searches' order."""
    parameters = experiment.parameters
    searches = (
        (parameters["one"], "random search,\none trial at a time", GREY),
        (parameters["two"], "random search,\ntwo at once", SLATE),
        (parameters["halving"], "successive halving,\ntwo at once", SAND),
    )
    if not all(rules.seeds(cell) for cell, _, _ in searches):
        return None
    launches = max(len(rules.seeds(cell)) for cell, _, _ in searches)
    with open_canvas("task-parallelism-searches", (8.2, 0.24 * launches * len(searches) + 1.6)) as canvas:
        (axes,) = canvas.panels
        for row, (cell, _, colour) in enumerate(searches):
            for launch, record in enumerate(rules.seeds(cell)):
                height = row + 0.8 * ((launch + 0.5) / launches - 0.5)
                axes.barh(height, record["seconds"]["total"], 0.6 / launches, color=colour, alpha=0.45)
                starts = [model["started"] for model in record["models"]]
                axes.plot(starts, [height] * len(starts), "|", color=BLACK, label="a trial begins")
                found = [model["reached"] for model in record["models"] if model["reached"] is not None]
                axes.plot(found, [height] * len(found), "o", color=SALMON, label="a trial gets to 475")
        label_rows(axes, [label for _, label, _ in searches])
        axes.set(xlabel="seconds since the search began", xlim=(0, None))
        canvas.legend()
        caption = "Each bar is one search. Halving tries 18 settings, most of them for a ninth of the rounds."
        return canvas.figure(caption, "When each search's trials begin and reach the target.")
