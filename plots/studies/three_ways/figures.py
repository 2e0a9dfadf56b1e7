"""Figures of the three ways to parallelise: what each seed learns by the seconds, and what takes the time of a step."""

from __future__ import annotations

import math
import textwrap

import numpy as np
from matplotlib import pyplot as plt

from experiments.criteria.definitions import Experiment
from plots.records import Record
from plots.render.blocks import Figure
from plots.figures.drawing import BLUE, GREY, ORANGE, SKY, VERMILION, style, svg_bytes
from plots.verdicts.rules import Rules, evaluated


def ways_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """A panel a way, a line a seed."""
    parameters = experiment.parameters
    ways, threshold = parameters["ways"], parameters["threshold_return"]
    if not all(rules.seeds(way["cell"]) for way in ways):
        return None
    name = "three-ways"
    with style(name):
        drawing, panels = plt.subplots(
            1, len(ways), figsize=(3.6 * len(ways), 3.2), sharex=True, sharey=True, squeeze=False, gridspec_kw={"wspace": 0.08}
        )
        for axes, way in zip(panels[0], ways, strict=True):
            for run in rules.seeds(way["cell"]):
                seconds, returns = zip(*((p["seconds"], p["evaluation_return"]) for p in evaluated(run)), strict=True)
                axes.plot(seconds, returns, color=BLUE, linewidth=1, alpha=0.6)
                if math.isfinite(first := rules.seconds_to(run, threshold)):
                    axes.plot(first, returns[seconds.index(first)], "o", color=VERMILION)
            axes.axhline(threshold, color=GREY, linewidth=1, linestyle=(0, (4, 3)))
            axes.set_title(textwrap.fill(way["label"], 32), fontsize=9.5)
            axes.set_xlabel("training seconds")
            axes.set_xlim(left=0)
            axes.set_ylim(0, 520)
        panels[0][0].set_ylabel("mean return of an evaluation")
        return Figure(
            name,
            svg_bytes(drawing),
            f"Each line is one seed of V-trace, and its dot marks where it first holds a return of {threshold:.0f} (dashed). "
            "All runs take the same number of steps, so a shorter line is a faster run.",
            "Return of evaluations over training seconds, a panel for each of three ways to parallelise.",
        )


def _microseconds(record: Record, phase: str) -> float:
    """Of a round, by its environment steps."""
    rounds = record["seconds"]["rounds"]
    return 1e6 * float(np.sum([one[phase] for one in rounds])) / float(record["counts"]["environment_steps"])


def spread_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """What a step takes of a round, collecting and learning, for each way in both settings."""
    parameters = experiment.parameters
    settings = [(s["label"], [s["winner"], *s["others"]]) for s in parameters["settings"]]
    if not all(rules.seeds(cell) for _, cells in settings for cell in cells):
        return None
    name = "three-ways-spread"
    with style(name):
        heights = [len(cells) for _, cells in settings]
        drawing, panels = plt.subplots(
            len(settings), 1, figsize=(8.2, 0.4 * sum(heights) + 0.8 * len(heights)), height_ratios=heights, layout="constrained"
        )
        for axes, (title, cells) in zip(panels, settings, strict=True):
            for at, cell in enumerate(cells):
                collect, learn = (
                    float(np.mean(rules.values(cell, lambda record, phase=phase: _microseconds(record, phase))))
                    for phase in ("collect", "learn")
                )
                axes.barh(len(cells) - at, collect, 0.6, color=SKY, label="" if at else "sampling, waiting for others included")
                axes.barh(len(cells) - at, learn, 0.6, left=collect, color=ORANGE, label="" if at else "learning")
            axes.set_yticks([len(cells) - at for at in range(len(cells))], [parameters["labels"][cell] for cell in cells])
            axes.grid(axis="y", visible=False)
            axes.set_title(title)
        panels[-1].set_xlabel("microseconds of a round for each environment step")
        drawing.legend(*panels[0].get_legend_handles_labels(), fontsize=8.5, ncol=2, loc="outside lower center")
        return Figure(
            name,
            svg_bytes(drawing),
            "The mean time of an environment step by phase, for each parallel mode. A shorter bar is faster.",
            "Bars of sampling and learning for distributed sampling and a parameter server in each setting.",
        )
