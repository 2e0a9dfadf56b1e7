"""The sentences that open the page. Each is left out where its runs are missing."""

from __future__ import annotations

import math
from collections.abc import Iterable
from statistics import median

from plots.render.formats import number, percent
from plots.studies.learning_at_scale.projection import REGIMES, checks, fastest_workers, projected_seconds
from plots.studies.learning_at_scale.results import BASE, Results
from plots.studies.learning_at_scale.tables import rule_outcome
from prl.statistics import Estimate


def _span(values: Iterable[float], digits: int = 2) -> str:
    ordered = sorted(values)
    return " to ".join(dict.fromkeys(number(value, digits) for value in (ordered[0], ordered[-1])))


def _workers(results: Results) -> str:
    parts = []
    for regime, label in REGIMES.items():
        counts = [fastest_workers(projected_seconds(results, task, regime)) for task in results.tasks_with("batch")]
        if any(counts):
            parts.append(f"{_span(filter(None, counts), 1)} for {label}")
    if not parts:
        return ""
    return (
        f"Of the worker counts tried, a task's fastest is projected to be {', and '.join(parts)}. "
        "Neighbouring counts are often within each other's intervals."
    )


def _critical(critical: dict[str, Estimate]) -> str:
    if not critical:
        return ""
    sizes = _span(float(f"{size.value:.2g}") for size in critical.values())
    return (
        f"The critical batch size is about {sizes} steps per round. "
        "Beyond it, further workers can at most halve the rounds, by the fitted model."
    )


def _growth(results: Results) -> str:
    more = results.ratios("more", BASE)
    larger = results.ratios("larger", BASE)
    ratios = [*more.values(), *larger.values()]
    if not more or more.keys() != larger.keys() or any(math.isnan(ratio.value) or ratio.faults for ratio in ratios):
        return ""
    tasks = results.labels[next(iter(more))] if len(more) == 1 else f"{len(more)} tasks"
    return (
        f"With 16 times the environments and the same learning rate ({tasks}), a run needs "
        f"{_span(ratio.value for ratio in more.values())} times the steps if the minibatch size stays. "
        f"It needs {_span(ratio.value for ratio in larger.values())} times the steps if the minibatches grow too."
    )


def _staggering(results: Results) -> str:
    together = results.of("return", "long", "256-together")
    staggered = results.of("return", "long", "256-staggered")
    if not together or not staggered:
        return ""
    return (
        f"With 256 environments and short rollouts, PPO's final return on Pendulum is {number(staggered.value)} "
        f"with staggered resets, and {number(together.value)} without them."
    )


def _rule(results: Results) -> str:
    parts = []
    for task, label in results.labels.items():
        ratio = results.of("rounds_ratio", task, "many", "few")
        if ratio and not math.isnan(ratio.value):
            parts.append(f"{percent(ratio.value)} of the rounds ({label}: goal {rule_outcome(results, ratio)})")
    if not parts:
        return ""
    return f"On held-out tasks, 16 times the environments with the same minibatch size need {' and '.join(parts)}."


def _projection(results: Results) -> str:
    errors = [abs(check.error) for check in checks(results, "blocking") if not check.projected.faults]
    if not errors:
        return ""
    goal = results.study.experiment("learning_at_scale.workers").parameters["most_error"]
    outcome = "meets" if median(errors) <= goal else "misses"
    text = (
        f"Against whole runs with blocking workers, the projection has a median error of {percent(median(errors))}, "
        f"which {outcome} the goal of {percent(goal)}. Its largest error is {percent(max(errors))}."
    )
    if native := [abs(check.error) for check in checks(results, "native") if not check.projected.faults]:
        text += f" With native steps, the largest is {percent(max(native))}."
    return text


def answers(results: Results, critical: dict[str, Estimate]) -> tuple[str, ...]:
    sentences = (
        _workers(results),
        _critical(critical),
        _growth(results),
        _staggering(results),
        _rule(results),
        _projection(results),
    )
    return tuple(filter(None, sentences))
