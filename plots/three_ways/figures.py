"""Figures of the three ways to parallelise: what each seed learns by the seconds, and what takes the time of a step."""

from __future__ import annotations

import textwrap

import numpy as np

from prl.study.definitions import Experiment
from plots.pages.mode_names import with_usual_names
from prl.report.records import Record
from plots.render.blocks import Figure
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.stacked_bars import bars_figure
from prl.report.figures.drawing import SALMON, SLATE
from plots.verdicts.rules import Rules, evaluated

_TRANSLUCENT = f"{SLATE}70"


def ways_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """A panel a way, a line a seed."""
    parameters = experiment.parameters
    ways, threshold = parameters["ways"], parameters["threshold_return"]
    if not all(rules.seeds(way["cell"]) for way in ways):
        return None
    settings = {"xlabel": "training seconds", "ylabel": "mean return of an evaluation", "ylim": (0, 520)}
    longest = max(evaluated(run)[-1]["seconds"] for way in ways for run in rules.seeds(way["cell"]))
    panels = []
    for way in ways:
        lines, passages = [], []
        for run in rules.seeds(way["cell"]):
            returns = {point["seconds"]: point["evaluation_return"] for point in evaluated(run)}
            lines.append(Line("one seed", _TRANSLUCENT, list(returns), list(returns.values())))
            if (first := rules.seconds_to(run, threshold)) in returns:
                passages.append(Line("it first holds the target", SALMON, first, returns[first], "o"))
        title = textwrap.fill(with_usual_names(way["label"]), 28)
        panels.append(Panel(lines + passages, threshold, title=title, xlim=(0, longest), **settings))
    title = "Single seeds with emulated steps, without intervals"
    caption = "V-trace on CartPole-v1 with two workers and emulated blocking steps. "
    caption += "All runs take the same number of steps, so a shorter line is a faster run."
    return lines_figure("three-ways", title, panels, caption, "Return over seconds for each way to parallelise.")


def _microseconds(runs: list[Record], phase: str) -> float:
    """The mean over the runs of what a phase takes for each environment step."""
    seconds = [sum(timed[phase] for timed in run["seconds"]["rounds"]) for run in runs]
    return 1e6 * float(np.mean(np.divide(seconds, [run["counts"]["environment_steps"] for run in runs])))


def spread_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """What a step takes of a round, collecting and learning, for each way in both settings."""
    phases = {"sampling, waiting for others included": "collect", "learning": "learn"}
    panels = {}
    for setting in experiment.parameters["settings"]:
        cells = [setting["winner"], *setting["others"]]
        if not all(map(rules.seeds, cells)):
            return None
        parts = {label: [_microseconds(rules.seeds(cell), phase) for cell in cells] for label, phase in phases.items()}
        cost = "emulated" if setting["winner"].startswith("samples-") else "native cost"
        labels = [with_usual_names(experiment.parameters["labels"][cell]) for cell in cells]
        panels[f"{setting['label']} ({cost})"] = labels, parts
    caption = "The mean time of an environment step by phase, for each parallel mode. A shorter bar is faster."
    return bars_figure("three-ways-spread", panels, "mean microseconds per step", caption, "Phases by parallel mode.")
