"""Trials with a known cause of a low speedup, and the share of the W workers' time that theory predicts for it.

Workers that wait for the slowest one lose 1 - E[work] / E[longest work]. For a learner with the share s of the serial
run's time, Amdahl's law gives (W - 1) s / (1 + (W - 1) s)."""

from __future__ import annotations

import math
import re

from prl.report.records import Record
from prl.study.kinds import TIME_SHARE, measures

_SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0}
_EPISODE_STEPS = 200  # of Pendulum-v1
_PARAMETER_BITS = 32


def _seconds(cost: str) -> float:
    amount, unit = re.findall(r"([\d.]+)([mu]?s)", cost)[0]
    return float(amount) * _SECONDS[unit]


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
