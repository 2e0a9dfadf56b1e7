"""Compatibility wrappers for the standard page's figures of time by phase and of learning curves."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from plots.pages.standard.figures import learning_curves, phase_bars
from plots.render.blocks import Figure
from plots.studies.real_workloads.quantities import round_milliseconds
from plots.verdicts.rules import Rules


def phases_figure(rules: Rules, workloads: Mapping[str, str], modes: Mapping[str, str]) -> Figure | None:
    titles = {f"{group}-{mode}": f"{workloads[group]}: {modes[mode]}" for group in workloads for mode in modes}
    if rules.why_not(list(titles)):
        return None
    phases = {
        phase: [rules.estimate(cell, partial(round_milliseconds, phase)).value for cell in titles]
        for phase in ("collect", "learn")
    }
    return phase_bars("real-workloads-phases", list(titles.values()), phases, "milliseconds per round")


def convergence_figure(rules: Rules, labels: Mapping[str, str], target: float) -> Figure | None:
    if rules.why_not(list(labels)):
        return None
    runs = {label: rules.seeds(cell) for cell, label in labels.items()}
    return next(iter(learning_curves("real-workloads-convergence", runs, target, timed=True)), None)
