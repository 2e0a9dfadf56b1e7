"""Figures of the schedules: phases of a round in lock-step and pipelined, and speed under what slows workers."""

from __future__ import annotations

import math

import numpy as np

from prl.study.definitions import Experiment
from prl.study.kinds import SECONDS, measures
from prl.report.records import Record
from plots.render.blocks import Figure
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.figures.stacked_bars import bars_figure
from plots.verdicts.rules import Rules
from prl.statistics import Estimate
from prl.thread_traits import work_seconds

_BASELINE = Estimate(1.0, math.nan, math.nan, 0)


@measures(SECONDS)
def phase_seconds(record: Record, phase: str, with_last_round: bool = False) -> float:
    """Mean over the counted rounds but the last, beside which a pipeline collects none."""
    rounds = record["seconds"]["rounds"]
    return float(np.mean([one[phase] for one in (rounds if with_last_round else rounds[:-1]) or rounds]))


def _mean_milliseconds(rules: Rules, cell: str, phase: str) -> float:
    return 1e3 * float(np.mean([phase_seconds(record, phase) for record in rules.seeds(cell)]))


def phases_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    """A panel for each row, with its synchronous round, its pipelined round and the pipeline's bound."""
    panels = {}
    for row in experiment.parameters["rows"]:
        synchronous, pipelined = f"{row['cells']}-lock-step", f"{row['cells']}-pipelined"
        if not rules.seeds(synchronous) or not rules.seeds(pipelined):
            continue
        collect, learn = (_mean_milliseconds(rules, synchronous, phase) for phase in ("collect", "learn"))
        wait, busy, overlap = (_mean_milliseconds(rules, pipelined, phase) for phase in ("collect", "learn", "overlap"))
        parts = {
            "collecting": [collect, wait, 0],
            "learning": [learn, busy - overlap, 0],
            "both at once": [0, overlap, 0],
            "the longer synchronous phase": [0, 0, max(collect, learn)],
        }
        panels[f"emulated {row['label']}"] = ["synchronous", "pipelined", "the longer phase alone"], parts
    caption = "A round of PPO by phase. At best, a pipeline hides the shorter phase behind the longer one."
    unit = "mean milliseconds of a round"
    return bars_figure("schedules-phases", panels, unit, caption, "Phases of a round by schedule.") if panels else None


def _drawn_cost_note(rules: Rules, base: str) -> str:
    """Most short runs miss the rare long steps of a heavy tail, so their steps cost less than the distribution's mean."""
    costs = []
    for cell in ("stragglers-lock-step-tails", base):
        runs = [run for run in rules.seeds(cell) if "threads" in run.get("accounting", {})]
        if not runs:
            return "most short runs draw less than that mean"
        costs.append(np.median([work_seconds(run)["steps"] / run["counts"]["environment_steps"] for run in runs]))
    return f"the median run drew {costs[0] / costs[1]:.2f} of that mean"


def stragglers_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    parameters = experiment.parameters
    base, workers = parameters["base"], parameters["workers"]
    if not rules.seeds(base):
        return None
    groups = {}
    for burden in parameters["burdens"]:
        note = ""
        if burden["name"].startswith("slow-"):
            slowness = int(burden["name"].removeprefix("slow-"))
            note = f"the workers keep {(workers - 1 + 1 / slowness) / workers:.2f} of their capacity"
        elif burden["name"] == "tails":
            note = _drawn_cost_note(rules, base)
        for schedule in parameters["schedules"]:
            cell = f"stragglers-{schedule['name']}-{burden['name']}"
            if ratio := _BASELINE if cell == base else rules.estimates.of("schedules.relative_speed", cell, base):
                groups.setdefault((burden["label"], note), []).append(Dot(schedule["label"], ratio))
    axis = "steps/s relative to a synchronous run without stragglers,\nwith emulated steps and 95 % intervals"
    caption = "The speed of four workers by kind of straggler and schedule. At the dotted line, no speed is lost."
    return dots_figure("schedules-stragglers", groups, axis, caption, "Relative speed by straggler and schedule.")
