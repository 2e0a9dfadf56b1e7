"""The study's figures. A task has the same colour in all of them, and each function gives none without its runs."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.figure import Figure as Drawing
from matplotlib.lines import Line2D
from matplotlib.ticker import FuncFormatter, LogLocator

from plots.figures.drawing import BLACK, PALETTE, style, svg_bytes
from plots.render.blocks import Block, Figure
from plots.studies.learning_at_scale.projection import REGIMES, projected_seconds
from plots.studies.learning_at_scale.results import BASE, Results
from prl.statistics import Estimate

_SOLID: dict[str, Any] = {"marker": "o"}
_DASHED: dict[str, Any] = {"linestyle": "--"}
_DOTS: dict[str, Any] = {"marker": "o", "linestyle": "none"}
_CROSSES: dict[str, Any] = {"marker": "X", "linestyle": "none", "markersize": 8}
_READING = "Lines are medians over seeds, and bands are 95 % intervals. A triangle marks a median that misses."
_PLAIN_NUMBERS = FuncFormatter(lambda value, _: f"{value:,.10g}")


def _colour(results: Results, task: str) -> str:
    return PALETTE[list(results.labels).index(task)]


def _panels(count: int, across: str, up: str) -> tuple[Drawing, list[Axes]]:
    drawing, grid = plt.subplots(1, count, figsize=(min(10.5, 5.5 * count), 4), squeeze=False, layout="constrained")
    for axes in grid[0]:
        axes.set(xscale="log", yscale="log", xlabel=across)
        axes.yaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
        axes.yaxis.set_major_formatter(_PLAIN_NUMBERS)
        axes.xaxis.set_major_formatter(_PLAIN_NUMBERS)
        axes.minorticks_off()
    grid[0][0].set_ylabel(up)
    return drawing, list(grid[0])


def _draw(axes: Axes, curve: Mapping[int, Estimate], colour: str, look: dict[str, Any]) -> None:
    points = curve.values()
    missed = [size for size, point in curve.items() if math.isinf(point.value)]
    for size in missed:
        height = 0.91 if look is _DASHED else 0.96
        axes.text(size, height, "▲", color=colour, ha="center", transform=axes.get_xaxis_transform())
    if len(missed) == len(curve):
        return
    axes.plot(list(curve), [point.value for point in points], color=colour, **look)
    if look.get("linestyle") != "none":
        lows = [point.low for point in points]
        highs = [point.high for point in points]
        axes.fill_between(list(curve), lows, highs, color=colour, alpha=0.13, linewidth=0)


def _finished(drawing: Drawing, results: Results, tasks: Iterable[str], looks: dict[str, dict[str, Any]]) -> bytes:
    handles = [Line2D([], [], color=_colour(results, task), label=results.labels[task]) for task in tasks]
    handles += [Line2D([], [], color=BLACK, label=label, **look) for label, look in looks.items()]
    drawing.legend(handles=handles, loc="outside lower center", ncols=3)
    for axes in drawing.axes:
        if not axes.lines:
            axes.set_ylim(1, 10)  # an empty logarithmic axis has no range of its own
    return svg_bytes(drawing)


def seconds_figure(results: Results) -> list[Block]:
    tasks = [task for task in results.labels if any(projected_seconds(results, task, regime) for regime in REGIMES)]
    if not tasks:
        return []
    name = "learning_at_scale_seconds"
    with style(name):
        drawing, panels = _panels(len(REGIMES), "workers, with a batch that grows with them", "seconds to the target")
        for axes, (regime, title) in zip(panels, REGIMES.items(), strict=True):
            axes.set(title=title.capitalize(), xticks=[1, 2, 4, 16, 64, 256], xlim=(0.8, 320))
            for task in tasks:
                _draw(axes, projected_seconds(results, task, regime), _colour(results, task), _DASHED)
                _draw(axes, results.curve("seconds", task, regime), _colour(results, task), _DOTS)
        svg = _finished(drawing, results, tasks, {"projected": _DASHED, "measured in whole runs": _DOTS})
    description = "Seconds to the target against the number of workers"
    setting = (
        "The lines are projected for a machine with a core for each worker, and the dots are measured. "
        "Each worker brings its own environments, so the batch and the steps to the target change too, and each batch "
        "has a tuned learning rate. Blocking steps emulate a slow simulator, and the table of costs has their length."
    )
    return [Figure(name, svg, f"{description}. {setting} {_READING}", description)]


def rounds_figure(results: Results) -> list[Block]:
    tasks = results.tasks_with("batch")
    if not tasks:
        return []
    name = "learning_at_scale_rounds"
    with style(name):
        drawing, (by_size, by_steps) = _panels(2, "environments", "rounds to the target")
        by_size.set(title="Rounds as the batch grows", xticks=[4, 16, 64, 256, 1024], xlim=(3, 1300))
        by_steps.sharey(by_size)
        by_steps.set(title="What those rounds cost in steps", xlabel="steps to the target")
        by_steps.xaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
        for task in tasks:
            colour = _colour(results, task)
            rounds = results.curve("rounds", task, "batch")
            steps = results.curve("steps", task, "batch")
            _draw(by_size, rounds, colour, _SOLID)
            if reached := [size for size in steps if math.isfinite(steps[size].value)]:
                across = [steps[size].value for size in reached]
                by_steps.plot(across, [rounds[size].value for size in reached], color=colour, **_SOLID)
            if larger := results.of("rounds", task, "larger"):
                environments = results.first_run(task, "larger")["configuration"]["environments"]
                _draw(by_size, {environments: larger}, colour, _CROSSES)
        looks = {"more minibatches, tuned learning rate": _SOLID, "larger minibatches, same learning rate": _CROSSES}
        svg = _finished(drawing, results, tasks, looks)
    description = "Rounds to the target against the environments, and against the steps to the target"
    return [Figure(name, svg, f"{description}. {_READING}", description)]


def equal_batch_figure(results: Results) -> list[Block]:
    tasks = results.tasks_with("together")
    if not tasks:
        return []
    name = "learning_at_scale_equal_batch"
    with style(name):
        drawing, panels = _panels(len(tasks), "environments", "steps to the target")
        for axes, task in zip(panels, tasks, strict=True):
            axes.sharey(panels[0])
            axes.label_outer()
            axes.set(title=results.labels[task], xticks=[1, 16, 64, 1024], xlim=(0.7, 1500))
            _draw(axes, results.curve("steps", task, "together"), BLACK, _DASHED)
            _draw(axes, results.curve("steps", task, "staggered"), _colour(results, task), _SOLID)
        svg = _finished(drawing, results, [], {"not staggered": _DASHED, "staggered (in colour)": _SOLID})
    description = "Steps to the target against the environments that share a batch of fixed size"
    return [Figure(name, svg, f"{description}. {_READING}", description)]


def lag_figure(results: Results) -> list[Block]:
    tasks = results.tasks_with("lag")
    if not tasks:
        return []
    name = "learning_at_scale_lag"
    with style(name):
        drawing, (axes,) = _panels(1, "policy lag in rounds", "steps to the target")
        axes.set_xscale("linear")
        axes.set_xticks([0, 1, 2, 4, 8, 16])
        for task in tasks:
            curve = results.curve("steps", task, "lag")
            if without_lag := results.of("steps", task, BASE):
                curve = {0: without_lag, **curve}
            _draw(axes, curve, _colour(results, task), _SOLID)
        svg = _finished(drawing, results, tasks, {})
    description = "Steps to the target against the policy lag"
    return [Figure(name, svg, f"{description}. {_READING}", description)]
