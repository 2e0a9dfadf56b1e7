"""Trials with a known cause of a low speedup, and the share of the W workers' time that theory predicts for it.

Workers that wait for the slowest one lose 1 - E[work] / E[longest work]. For a learner with the share s of the serial
run's time, Amdahl's law gives (W - 1) s / (1 + (W - 1) s).
"""

from __future__ import annotations

import math
import re

from prl.losses import LOSS_NAMES
from prl.records import Record
from prl.report.estimates.losses import LOSS_COMPARISONS, NO_AGREED_LOSS, agreed_loss, has_losses, losses_in
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import Canvas
from prl.report.figures.loss_bars import loss_figure
from prl.report.results import StudyResults
from prl.study.kinds import TIME_SHARE, measures
from prl.study.planning.table import Values
from prl.study.quantities import LOSS_QUANTITIES

_EPISODE_STEPS = 200  # of Pendulum-v1
_PARAMETER_BITS = 32
_UNIT_SECONDS = {"us": 1e-6, "ms": 1e-3, "s": 1.0}


def _seconds(cost: str) -> float:
    amount, unit = re.findall(r"([\d.]+)([mu]?s)", cost)[0]
    return float(amount) * _UNIT_SECONDS[unit]


def _link_share(subject: Record, baseline: Record, workers: int) -> float:
    """In each update, a rank sends 2 (W - 1) / W times the parameters, and receives as much at the same time."""
    counts = subject["counts"]
    bits = counts["updates"] * _PARAMETER_BITS * counts["parameters"] * 2 * (workers - 1) / workers
    sending = bits / subject["link"]["bits_per_second"]
    working = counts["environment_steps"] / baseline["steps_per_second"] / workers
    return float(sending / (sending + working))


@measures(TIME_SHARE)
def predicted_share(subject: Record, baseline: Record) -> float:
    """Predicts the share of the workers' time that a trial's cause takes.

    It uses the parallel run's settings and counts, and the serial run's times. A barrier has no formula.
    """
    configuration = subject["configuration"]
    workers = int(configuration["workers"])
    if "link" in subject:
        return _link_share(subject, baseline, workers)
    if configuration["agreement"] == "all-reduce":
        return math.nan
    if configuration["slow_worker"] is not None:
        factor = float(configuration["slow_factor"])
        return 1 - (workers - 1 + factor) / (workers * factor)
    if ":pareto:" in configuration["step_cost"]:
        # The largest of W Pareto variables of shape A has the mean W! Gamma(2 - 1/A) / Gamma(W + 1 - 1/A) times theirs.
        power = 1 / float(configuration["step_cost"].rpartition(":")[2])
        return 1 - math.gamma(workers + 1 - power) / (math.factorial(workers) * math.gamma(2 - power))
    if configuration["reset_cost"] != "none":
        episode = _EPISODE_STEPS * _seconds(configuration["step_cost"])
        reset = _seconds(configuration["reset_cost"])
        return 1 - (episode + reset) / (episode + workers * reset)
    learning = float(baseline["seconds"]["learn"] / (baseline["seconds"]["collect"] + baseline["seconds"]["learn"]))
    return (workers - 1) * learning / (1 + (workers - 1) * learning)


def _overheads(study: StudyResults, cell: str) -> dict[str, Measured]:
    """The speedup and each overhead, or nothing if one of them is missing."""
    found = {name: estimate for name in LOSS_COMPARISONS if (estimate := study.estimate(name, cell))}
    return found if has_losses(found) else {}


def largest_loss(study: StudyResults, row: Values) -> str | None:
    estimates = _overheads(study, row["cell"])
    return LOSS_NAMES.get(agreed_loss(study.records, estimates), NO_AGREED_LOSS) if estimates else None


def largest_share(study: StudyResults, row: Values) -> Measured | None:
    estimates = _overheads(study, row["cell"])
    if not estimates:
        return None
    losses = losses_in(estimates)
    return estimates[LOSS_QUANTITIES[losses.largest]].scaled(1 / losses.ideal)


def outcomes(study: StudyResults) -> tuple[list[bool], list[bool]]:
    """Whether each trial's largest overhead is the expected one, and whether each prediction of it is met."""
    expected = []
    predicted = []
    for row in study.parameters["trials"]:
        if share := largest_share(study, row):
            expected.append(largest_loss(study, row) == row["expected"])
            if theory := study.estimate("predicted_share", row["cell"]):
                predicted.append(expected[-1] and abs(share.value - theory.value) <= study.parameters["tolerance"])
    return expected, predicted


def overheads_figure(study: StudyResults) -> Canvas | None:
    bars = {}
    for row in study.parameters["trials"]:
        if estimates := _overheads(study, row["cell"]):
            speedup = estimates["speedup"]
            caveats = {"emulated": speedup.basis == "emulated", "oversubscribed": speedup.oversubscribed}
            bars[", ".join([row["cause"], *(word for word, applies in caveats.items() if applies)])] = estimates
    return loss_figure({"": bars}) if bars else None
