"""The picture of the first page and the README: each workload's speedups as bars."""

from __future__ import annotations

from matplotlib import pyplot as plt

from plots.figures.drawing import BLACK, ORANGE, SKY, style, svg_bytes
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.render.formats import number
from plots.studies.whole_training.rankings import headline_rankings

NAME = "fastest"


def fastest_figure(records: RecordSet) -> Figure | None:
    """Of the workloads without emulation; None if none of them was run."""
    found = [ranking for ranking in headline_rankings(records) if ranking.speedups]
    if not found:
        return None
    with style(NAME):
        bars = [len(ranking.selection) for ranking in found]
        drawing, panels = plt.subplots(
            len(found),
            sharex=True,
            squeeze=False,
            height_ratios=bars,
            figsize=(7.4, 0.5 + 0.3 * len(bars) + 0.22 * sum(bars)),
            layout="constrained",
        )
        for axes, ranking in zip(panels[:, 0], found, strict=True):
            for cell in ranking.selection:
                gain = ranking.speedups[cell]
                mode = ranking.labels[cell]
                axes.barh(mode, gain.value, color=ORANGE if cell in ranking.fastest else SKY)
                axes.plot([gain.low, gain.high], [mode, mode], "|-", color=BLACK, linewidth=1.2)
                figure = number(gain.value) + (gain.caveat if gain.faults else "")
                axes.annotate(figure, (0, mode), (4, -1), textcoords="offset points", va="center")
            axes.axvline(1, color=BLACK, linewidth=1, linestyle=":")
            axes.set_title(ranking.workload, pad=3)
            axes.invert_yaxis()
            axes.grid(axis="y", visible=False)
            axes.tick_params(length=0)
            axes.spines["bottom"].set_visible(False)
        timed = "a whole training" if found[0].whole_training else "the first rounds"
        panels[-1, 0].set_xlabel(f"speedup of {timed} over serial PPO, on {records.usable_cores} cores")
        return Figure(
            NAME,
            svg_bytes(drawing),
            "A bar that passes the dotted line is faster than serial training. The black lines are the intervals. "
            "Orange marks the fastest mode, and those that cannot be told apart from it.",
            "Speedups of PPO by environment and parallel mode",
        )
