"""The sentences that open the page. Each is left out where its runs are missing."""

from __future__ import annotations

from statistics import median

from plots.render.formats import percent, with_interval
from plots.learning_at_scale.projection import REGIMES, checks
from plots.learning_at_scale.results import Results
from prl.statistics import Estimate


def answers(results: Results, critical: dict[str, Estimate]) -> tuple[str, ...]:
    sentences = []
    if sizes := "; ".join(f"{with_interval(size, 2)} for {results.labels[task]}" for task, size in critical.items()):
        sentences.append(f"The critical batch size, in steps per round, is {sizes}.")
    sound = [check for regime in REGIMES for check in checks(results, regime) if not check.projected.faults]
    if sound:
        worst = percent(max(abs(check.error) for check in sound))
        sentences.append(f"Projected seconds are off by up to {worst} in the {len(sound)} checks against whole runs.")
    if errors := [abs(check.error) for check in sound if check.regime == "blocking"]:
        goal = percent(results.study.experiment("learning_at_scale.workers").parameters["most_error"])
        tasks = " and ".join(dict.fromkeys(results.labels[check.task] for check in sound if check.regime == "blocking"))
        error = percent(median(errors))
        sentences.append(
            f"With blocking steps, checked on {tasks}, the median error is {error} (goal: at most {goal})."
        )
    return tuple(sentences)
