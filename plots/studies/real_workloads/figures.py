"""Figures of the study of real workloads: time by phase, and learning curves."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from matplotlib import pyplot as plt

from plots.render.blocks import Figure
from plots.render.drawing import BLUE, GREY, ORANGE, SKY, style, svg_bytes
from plots.rules import Rules, evaluated
from plots.studies.real_workloads.quantities import round_milliseconds


def phases_figure(rules: Rules, workloads: Mapping[str, str], modes: Mapping[str, str]) -> Figure | None:
    if rules.why_not([f"{group}-{mode}" for group in workloads for mode in modes]):
        return None
    name = "real-workloads-phases"
    with style(name):
        drawing, (panels,) = plt.subplots(1, len(workloads), figsize=(8.4, 3.0), sharey=True, squeeze=False)
        for axes, (group, title) in zip(panels, workloads.items(), strict=True):
            collect, learn = (
                [rules.estimate(f"{group}-{mode}", partial(round_milliseconds, phase)).value for mode in modes]
                for phase in ("collect", "learn")
            )
            axes.barh(list(modes.values()), collect, 0.6, color=SKY, label="collecting, or waiting for rollouts")
            axes.barh(list(modes.values()), learn, 0.6, left=collect, color=ORANGE, label="learning")
            axes.set(title=title, xlabel="milliseconds a round")
            axes.grid(axis="y", visible=False)
        panels[0].invert_yaxis()
        panels[0].legend(ncol=2, loc="lower left", bbox_to_anchor=(0.0, 1.08))
        caption = "Time by phase at worker 0, mean over launches. Shorter is faster."
        return Figure(name, svg_bytes(drawing), caption, "Bars of collection and learning time for each parallel mode.")


def convergence_figure(rules: Rules, labels: Mapping[str, str], target: float) -> Figure | None:
    if rules.why_not(list(labels)):
        return None
    name = "real-workloads-convergence"
    with style(name):
        drawing, (panels,) = plt.subplots(1, len(labels), figsize=(11.5, 2.6), sharex=True, sharey=True, squeeze=False)
        for axes, (cell, label) in zip(panels, labels.items(), strict=True):
            for points in map(evaluated, rules.seeds(cell)):
                seconds, returns = ([point[key] for point in points] for key in ("seconds", "evaluation_return"))
                axes.plot(seconds, returns, color=BLUE, linewidth=1, alpha=0.6)
            axes.axhline(target, color=GREY, linewidth=1, linestyle="dashed")
            axes.set(title=label.replace(", ", ",\n"), xlabel="training seconds")
        panels[0].set_ylabel("evaluation return")
        caption = "PPO on InvertedPendulum-v5, a line for each seed. The dashed line is the target."
        return Figure(name, svg_bytes(drawing), caption, "Learning curves, a panel for each parallel mode.")
