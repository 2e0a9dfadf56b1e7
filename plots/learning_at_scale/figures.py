"""The study's figures. Each function returns an empty list if its runs are missing."""

from __future__ import annotations

from dataclasses import replace
from itertools import product
from typing import Any

from prl.report.figures.curves import Line, Panel, line_through, lines_figure
from prl.report.figures.drawing import BLACK, LAVENDER, LIME, PINE, SALMON, SAND, SLATE, TURQUOISE
from plots.render.blocks import Block
from plots.learning_at_scale.projection import REGIMES, projected_seconds
from plots.learning_at_scale.results import BASE, Results

SECONDS = "learning_at_scale_seconds"
_COLOURS = (SLATE, SAND, LAVENDER, LIME, TURQUOISE)
_READING = "Medians over seeds, with 95 % intervals. An open interval runs to the edge; ▲ marks a median that misses."


def _colour(results: Results, task: str) -> str:
    return _COLOURS[list(results.labels).index(task) % len(_COLOURS)]


def _panel(lines: list[Line], across: str, ticks: list[int], unit: str, **settings: Any) -> Panel:
    scales: dict[str, Any] = {
        "xscale": "log",
        "yscale": "log",
        "xticks": ticks,
        "xlim": (0.75 * ticks[0], 1.3 * ticks[-1]),
    }
    return Panel(lines, xlabel=across, ylabel=f"{unit} to the target", **scales | settings)


def _figure(name: str, panels: list[Panel], description: str, caption: str = "", rows: int = 1) -> list[Block]:
    if not any(panel.lines for panel in panels):
        return []
    caption = f"{description}. {_READING} {caption}".strip()
    return [lines_figure(name, "", panels, caption, description, rows, narrow=rows > 1)]


def seconds_figure(results: Results) -> list[Block]:
    tasks = [task for task in results.labels if any(projected_seconds(results, task, regime) for regime in REGIMES)]
    panels = []
    for regime, task in product(REGIMES, tasks):
        serial = projected_seconds(results, task, regime, serial=True)
        parallel = projected_seconds(results, task, regime)
        measured = results.curve("seconds", task, regime)
        # All three lines rest on the same seeds, so one set of intervals stands for them all.
        lines = [
            replace(line_through("serial run with the same batch, projected", BLACK, serial, "s-"), band=None),
            line_through("workers with a core each, projected", TURQUOISE, parallel, ".--", bars=True),
            replace(line_through("workers, measured in whole runs", PINE, measured, "x"), band=None),
        ]
        steps = "native cost" if regime == "native" else "emulated, blocking steps"
        title = f"{results.labels[task]}:\n{steps}"
        panels.append(_panel(lines, "workers; the batch grows too", [1, 4, 16, 64, 256], "seconds", title=title))
    caption = (
        "The lines are projections, and only the crosses are measured. "
        "The workers' gain is the gap between the two lines, since a larger batch changes a serial run too. "
        "Both lines rest on the same seeds, so only one has bars for the intervals."
    )
    return _figure(SECONDS, panels, "Seconds to the target by the number of workers", caption, rows=2)


def rounds_figure(results: Results) -> list[Block]:
    lines = []
    for task in results.tasks_with("batch"):
        label, colour = results.labels[task], _colour(results, task)
        lines.append(line_through(label, colour, results.curve("rounds", task, "batch")))
        if larger := results.of("rounds", task, "larger"):
            point = {results.first_run(task, "larger")["configuration"]["environments"]: larger}
            lines.append(
                line_through(f"{label}: larger minibatches, same learning rate", colour, point, "X", bars=True)
            )
    panel = _panel(lines, "environments; the batch grows with them", [4, 16, 64, 256, 1024], "rounds")
    description = "Rounds to the target with more minibatches and a tuned learning rate"
    return _figure("learning_at_scale_rounds", [panel], description)


def equal_batch_figure(results: Results) -> list[Block]:
    panels = []
    for task in results.tasks_with("together"):
        together = line_through("not staggered", SALMON, results.curve("steps", task, "together"), "--")
        staggered = line_through("staggered", SLATE, results.curve("steps", task, "staggered"))
        title = results.labels[task]
        panels.append(_panel([together, staggered], "environments", [1, 16, 64, 1024], "steps", title=title))
    description = "Steps to the target by the environments that share a batch of fixed size"
    return _figure("learning_at_scale_equal_batch", panels, description)


def lag_figure(results: Results) -> list[Block]:
    lines = []
    for task in results.tasks_with("lag"):
        curve = results.curve("steps", task, "lag")
        if without_lag := results.of("steps", task, BASE):
            curve = {0: without_lag, **curve}
        lines.append(line_through(results.labels[task], _colour(results, task), curve))
    panel = _panel(lines, "policy lag in rounds", [0, 1, 2, 4, 8, 16], "steps", xscale="linear", xlim=(-0.5, 16.5))
    return _figure("learning_at_scale_lag", [panel], "Steps to the target by the policy lag")
