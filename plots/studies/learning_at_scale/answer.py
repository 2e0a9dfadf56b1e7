"""The sentences that open the page. Each is left out where its runs are missing."""

from __future__ import annotations

from collections.abc import Iterable
from statistics import median

from plots.render.formats import number, percent
from plots.studies.learning_at_scale.projection import REGIMES, best_workers, checks
from plots.studies.learning_at_scale.results import Results
from prl.statistics import Estimate


def _span(values: Iterable[float]) -> str:
    ordered = sorted(values)
    return " to ".join(dict.fromkeys(number(value, 2) for value in (ordered[0], ordered[-1])))


def answers(results: Results, critical: dict[str, Estimate]) -> tuple[str, ...]:
    sentences = []
    gains = []
    for regime, label in REGIMES.items():
        if best := [found for task in results.tasks_with("batch") if (found := best_workers(results, task, regime))]:
            gains.append(f"{_span(speedup for _, speedup in best)} with {label}")
    if gains:
        sentences.append(
            f"Over the best serial run, workers are projected to give a speedup of {', and '.join(gains)}."
        )
    if critical:
        sizes = _span(float(f"{size.value:.2g}") for size in critical.values())
        sentences.append(f"The critical batch size is about {sizes} steps per round.")
    if errors := [abs(check.error) for check in checks(results, "blocking") if not check.projected.faults]:
        goal = results.study.experiment("learning_at_scale.workers").parameters["most_error"]
        sentences.append(
            f"Against whole runs with blocking steps, the projection has a median error of {percent(median(errors))}, "
            f"where the goal is at most {percent(goal)}."
        )
    return tuple(sentences)
