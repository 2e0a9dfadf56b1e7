"""Trials with a known cause of a low speedup, and the share of the W workers' time that theory predicts for it.

Workers that wait for the slowest one lose 1 - E[work] / E[longest work]. For a learner with the share s of the serial
run's time, Amdahl's law gives (W - 1) s / (1 + (W - 1) s).
"""

from __future__ import annotations

import math
import re

from prl.study.documents import Documents
from prl.study.kinds import TIME_SHARE, measures
from prl.study.quantities import LOSS_QUANTITIES
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.losses import LOSS_COMPARISONS, NO_AGREED_LOSS, ByComparison, agreed_loss, has_losses, losses_in
from prl.report.estimates.measured import Measured
from prl.report.figures.loss_bars import loss_figure
from prl.report.records import Record, RecordSet
from plots.render.blocks import Answer, Block
from plots.render.formats import SECONDS
from plots.verdicts.rules import Rules
from prl.losses import LOSS_NAMES

_STUDY = "planted_causes"
_EPISODE_STEPS = 200  # of Pendulum-v1
_PARAMETER_BITS = 32
_TOLERANCE = 0.05


def _seconds(cost: str) -> float:
    amount, unit = re.findall(r"([\d.]+)([mu]?s)", cost)[0]
    return float(amount) * SECONDS[unit]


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


def _estimates(records: RecordSet, cell: str) -> ByComparison:
    estimates = Estimates(records, f"{_STUDY}.")
    found = {name: estimates.of(f"{_STUDY}.{name}", cell) for name in LOSS_COMPARISONS}
    return {name: estimate for name, estimate in found.items() if estimate}


def _largest_share(estimates: ByComparison) -> Measured:
    losses = losses_in(estimates)
    return estimates[LOSS_QUANTITIES[losses.largest]].scaled(1 / losses.ideal)


def largest_loss(rules: Rules, row: Values) -> str | None:
    estimates = _estimates(rules.records, row["cell"])
    return LOSS_NAMES.get(agreed_loss(rules.records, estimates), NO_AGREED_LOSS) if has_losses(estimates) else None


def largest_share(rules: Rules, row: Values) -> Measured | None:
    estimates = _estimates(rules.records, row["cell"])
    return _largest_share(estimates) if has_losses(estimates) else None


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    bars = {}
    named = 0
    agreements = []
    for row in study.views[0].entry["rows"]:
        estimates = _estimates(records, row["cell"])
        if not has_losses(estimates):
            continue
        speedup = estimates["speedup"]
        caveats = {"emulated": speedup.basis == "emulated", "oversubscribed": speedup.oversubscribed}
        bars[", ".join([row["cause"], *(word for word, applies in caveats.items() if applies)])] = estimates
        is_named = LOSS_NAMES.get(agreed_loss(records, estimates)) == row["expected"]
        named += is_named
        if predicted := Estimates(records, f"{_STUDY}.").of(f"{_STUDY}.predicted_share", row["cell"]):
            agreements.append(is_named and abs(_largest_share(estimates).value - predicted.value) <= _TOLERANCE)
    if not bars:
        return []
    sentences = (
        f"The largest overhead was the expected one in {named} of {len(bars)} trials.",
        f"In {sum(agreements)} of the {len(agreements)} trials with a prediction, it also lay within 5 points of that.",
    )
    return [Answer(sentences), loss_figure("planted-causes", {"": bars}, "the serial run")]
