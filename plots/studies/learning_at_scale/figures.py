"""The study's figures. Each function gives none without its runs."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from itertools import product
from typing import Any

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.figure import Figure as Drawing
from matplotlib.lines import Line2D
from matplotlib.patches import Polygon
from matplotlib.ticker import FuncFormatter, LogLocator

from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, style, svg_bytes
from plots.render.blocks import Block, Figure
from plots.studies.learning_at_scale.projection import REGIMES, projected_seconds
from plots.studies.learning_at_scale.results import BASE, Results
from prl.statistics import Estimate

SECONDS = "learning_at_scale_seconds"
_SOLID: dict[str, Any] = {"marker": "o"}
_DASHED: dict[str, Any] = {"linestyle": "--"}
_DOTS: dict[str, Any] = {"marker": "o", "linestyle": "none"}
_CROSSES: dict[str, Any] = {"marker": "X", "linestyle": "none", "markersize": 8}
_COLOURS = (BLUE, ORANGE, PURPLE, GREEN, SKY)
_READING = (
    "Medians over seeds, with 95 % intervals. An open interval runs to the edge, and ▲ marks a median that misses."
)
_PLAIN_NUMBERS = FuncFormatter(lambda value, _: f"{value:,.10g}")
_BEYOND_THE_AXIS = 1e12


def _colour(results: Results, task: str) -> str:
    return _COLOURS[list(results.labels).index(task) % len(_COLOURS)]


def _panels(count: int, across: str, up: str, rows: int = 1) -> tuple[Drawing, list[Axes]]:
    size = (min(10.5, 3 + 4.5 * count), 1.8 + 2.4 * rows)
    drawing, grid = plt.subplots(rows, count, figsize=size, sharey="row", squeeze=False, layout="constrained")
    for axes in grid.flat:
        axes.set(xscale="log", yscale="log", xlabel=across, ylabel=up)
        axes.yaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
        axes.yaxis.set_major_formatter(_PLAIN_NUMBERS)
        axes.xaxis.set_major_formatter(_PLAIN_NUMBERS)
        axes.minorticks_off()
        axes.label_outer()
    return drawing, list(grid.flat)


def _draw(axes: Axes, curve: Mapping[int, Estimate], colour: str, look: dict[str, Any]) -> None:
    missed = [size for size, point in curve.items() if math.isinf(point.value)]
    for size in missed:
        height = 0.91 if look is _DASHED else 0.96
        axes.text(size, height, "▲", color=colour, ha="center", transform=axes.get_xaxis_transform())
    if len(missed) == len(curve):
        return
    axes.plot(list(curve), [point.value for point in curve.values()], color=colour, **look)
    lows = [(size, point.low) for size, point in curve.items() if not math.isnan(point.low)]
    highs = [(size, curve[size].high) for size, _ in lows]
    # Only the finite ends set the scale.
    axes.update_datalim(lows + highs)
    ends = np.minimum(lows + highs[::-1], _BEYOND_THE_AXIS).reshape(-1, 2)
    if look.get("linestyle") == "none":
        for size, _ in lows:
            axes.add_artist(Line2D(*ends[ends[:, 0] == size].T, color=colour, linewidth=1))
    elif lows:
        axes.add_artist(Polygon(ends, color=colour, alpha=0.13, linewidth=0))


def _finished(
    drawing: Drawing, name: str, description: str, key: dict[str, dict[str, Any]], caption: str = ""
) -> Block:
    plain: dict[str, Any] = {"color": BLACK}
    handles = [Line2D([], [], label=label, **plain | look) for label, look in key.items()]
    drawing.legend(handles=handles, loc="outside lower center", ncols=3, title=_READING, title_fontsize=9)
    for axes in drawing.axes:
        if not any(shared.lines for shared in axes.get_shared_y_axes().get_siblings(axes)):
            axes.set_ylim(1, 10)  # an empty logarithmic axis has no range of its own
    return Figure(name, svg_bytes(drawing), caption or f"{description}.", description)


def _task_key(results: Results, tasks: Iterable[str]) -> dict[str, dict[str, Any]]:
    return {results.labels[task]: {"color": _colour(results, task)} for task in tasks}


def seconds_figure(results: Results) -> list[Block]:
    tasks = [task for task in results.labels if any(projected_seconds(results, task, regime) for regime in REGIMES)]
    if not tasks:
        return []
    with style(SECONDS):
        drawing, panels = _panels(len(tasks), "workers\n(the batch grows too)", "seconds to the target", rows=2)
        for axes, (regime, task) in zip(panels, product(REGIMES, tasks), strict=True):
            steps = "native cost" if regime == "native" else "emulated, blocking steps"
            axes.set(title=f"{results.labels[task]}:\n{steps}", xticks=[1, 4, 16, 64, 256], xlim=(0.8, 320))
            _draw(axes, projected_seconds(results, task, regime, serial=True), GREY, {})
            _draw(axes, projected_seconds(results, task, regime), BLUE, _DASHED)
            _draw(axes, results.curve("seconds", task, regime), BLACK, _DOTS)
        key = {
            "serial run with the same batch, projected": {"color": GREY},
            "workers with a core each, projected": _DASHED | {"color": BLUE},
            "measured in whole runs": _DOTS,
        }
        caption = "The workers' gain is the gap between the two lines, since a larger batch changes a serial run too."
        return [_finished(drawing, SECONDS, "Seconds to the target by the number of workers", key, caption)]


def rounds_figure(results: Results) -> list[Block]:
    tasks = results.tasks_with("batch")
    if not tasks:
        return []
    name = "learning_at_scale_rounds"
    with style(name):
        drawing, (axes,) = _panels(1, "environments; the batch grows with them", "rounds to the target")
        axes.set(xticks=[4, 16, 64, 256, 1024], xlim=(3, 1300))
        key = _task_key(results, tasks)
        for task in tasks:
            _draw(axes, results.curve("rounds", task, "batch"), _colour(results, task), _SOLID)
            if larger := results.of("rounds", task, "larger"):
                environments = results.first_run(task, "larger")["configuration"]["environments"]
                _draw(axes, {environments: larger}, _colour(results, task), _CROSSES)
                key["larger minibatches, same learning rate"] = _CROSSES
        return [_finished(drawing, name, "Rounds to the target with more minibatches and a tuned learning rate", key)]


def equal_batch_figure(results: Results) -> list[Block]:
    tasks = results.tasks_with("together")
    if not tasks:
        return []
    name = "learning_at_scale_equal_batch"
    with style(name):
        drawing, panels = _panels(len(tasks), "environments", "steps to the target")
        for axes, task in zip(panels, tasks, strict=True):
            axes.set(title=results.labels[task], xticks=[1, 16, 64, 1024], xlim=(0.7, 1500))
            _draw(axes, results.curve("steps", task, "together"), BLACK, _DASHED)
            _draw(axes, results.curve("steps", task, "staggered"), _colour(results, task), _SOLID)
        description = "Steps to the target by the environments that share a batch of fixed size"
        return [_finished(drawing, name, description, {"not staggered": _DASHED, "staggered (in colour)": _SOLID})]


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
        return [_finished(drawing, name, "Steps to the target by the policy lag", _task_key(results, tasks))]
