"""Draws the rows ALGORITHM/round/MODE/workers:W as speedups over each algorithm's serial row."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from itertools import groupby
from typing import Any

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes

from benchmarks.table import short_name, was_not_run
from plots.figures.drawing import GREY, style, svg_bytes
from prl.modes import FIVE_MODES

Matrix = dict[str, dict[str, float]]  # by algorithm and mode; NaN where the machine could not run it

# The rows to draw: without a step cost, with the one or two workers that every mode has, and no host kernels.
_ROW = re.compile(r"([^/]+)/round/([^/]+)/workers:[12](/ranks:\d+)?")
_WORDS = {"split": "all-reduce", "remote": "central inference", "free": "async", "kernels": "own kernels"}
_EXPERIENCE = ("agents", "model", "pool")
# The headings of the figure's columns in their order, by what follows the place in a mode of a Matrix.
_COMMON_VARIANTS = {"": "the five modes", "all-reduce": "all-reduce", "pipelined": "pipelined", "async": "asynchronous"}
_VARIANTS = _COMMON_VARIANTS | {
    "central inference": "central\ninference",
    "central inference, pipelined": "central inference,\npipelined",
    "server": "parameter server",
    "server, async": "asynchronous\nparameter server",
    "gossip": "gossip",
    "gossip, async": "asynchronous gossip",
    "hogwild, async": "Hogwild",
    "partition": "partitioned table",
    "shared": "shared table",
    "experience": "experience server",
    "gradients": "gradient server",
}
_SPELLINGS = {"vtrace": "V-trace", "q-learning": "Q-learning"}


def speedups(results: Sequence[Mapping[str, Any]]) -> Matrix:
    """The speedup of each algorithm in each mode. A tabular algorithm has one column per source of experience."""
    rates: Matrix = {}
    for result in results:
        match = _ROW.fullmatch(short_name(str(result["name"])))
        if match and (was_not_run(dict(result)) or not result.get("error_occurred")):
            words = match[2].split("_")
            column = ", ".join([match[1], *(word for word in words if word in _EXPERIENCE)])
            mode = ", ".join(_WORDS.get(word, word) for word in words if word not in _EXPERIENCE)
            rates.setdefault(column, {})[mode] = result.get("steps/s") or result.get("updates/s", math.nan)
    return {
        column: {mode: rate / modes["serial"] for mode, rate in modes.items() if mode != "serial"}
        for column, modes in rates.items()
        if "serial" in modes and len(modes) > 1
    }


def origin_of(document: Mapping[str, Any]) -> str:
    """Where the rows of Google Benchmark's document were measured."""
    context = document["context"]
    return f"Measured on {context['usable_cores']} cores at commit {context['commit']}."


def _variant(mode: str) -> str:
    return mode.partition(", ")[2]


def _place(mode: str) -> str:
    return mode.partition(", ")[0]


def _column_order(mode: str) -> tuple[int, str, int]:
    variant = _variant(mode)
    return [*_VARIANTS, variant].index(variant), variant, list(FIVE_MODES).index(_place(mode))


def _row_name(row: str) -> str:
    algorithm, comma, experience = row.partition(", ")
    return _SPELLINGS.get(algorithm, algorithm.upper()) + comma + experience


def _write_speedup(axes: Axes, column: int, row: int, value: float) -> None:
    text = f"{value:.2f}" if value >= 0.01 else f"{value:.1g}"
    colour = "black" if 0.42 < value < 2.4 else "white"
    if math.isnan(value):
        text, colour = "not run", GREY
    axes.text(column, row, text, ha="center", va="center", fontsize=9, color=colour)


def _panel(axes: Axes, matrix: Matrix) -> None:
    modes = sorted({mode for own in matrix.values() for mode in own}, key=_column_order)
    values = np.array([[own.get(mode, np.nan) for mode in modes] for own in matrix.values()])
    axes.imshow(np.log2(values), cmap="RdBu", vmin=-2, vmax=2, aspect="auto")
    for row, own in enumerate(matrix.values()):
        for mode, value in own.items():
            _write_speedup(axes, modes.index(mode), row, value)
    for variant, group in groupby(modes, key=_variant):
        columns = [modes.index(mode) for mode in group]
        axes.axvline(columns[0] - 0.5, color="black", linewidth=0.8)
        middle = (columns[0] + columns[-1]) / 2, -0.5
        heading = _VARIANTS.get(variant, variant)
        axes.annotate(heading, middle, (0, 18), textcoords="offset points", ha="center", fontsize=9, fontweight="bold")
    places = ["MPI\nmessages" if mode == "mpi, all-reduce" else FIVE_MODES[_place(mode)] for mode in modes]
    axes.set_xticks(range(len(modes)), places, fontsize=7.5)
    axes.set_yticks(range(len(matrix)), list(map(_row_name, matrix)), fontsize=9)
    axes.tick_params(top=True, labeltop=True, bottom=False, labelbottom=False, length=0)
    axes.spines["bottom"].set_visible(False)
    axes.grid(False)


def _panels(matrix: Matrix) -> list[Matrix]:
    """The five modes with their common variants, the other variants, and the tabular algorithms."""
    common: Matrix = {}
    others: Matrix = {}
    tabular: Matrix = {}
    for row, own in matrix.items():
        if ", " in row:
            tabular[row] = own
            continue
        common[row] = {"serial": 1.0}
        for mode, value in own.items():
            is_common = _variant(mode) in _COMMON_VARIANTS or _place(mode) == "gpu"
            (common if is_common else others).setdefault(row, {})[mode] = value
    return [panel for panel in (common, others, tabular) if panel]


def matrix_figure(matrix: Matrix, origin: str = "") -> bytes:
    panels = _panels(matrix)
    heights = [len(panel) for panel in panels]
    with style("speedups"):
        figure = plt.figure(figsize=(12, 0.9 + 0.75 * len(panels) + 0.24 * sum(heights)), layout="constrained")
        grid = figure.subplots(len(panels), height_ratios=heights, squeeze=False, gridspec_kw={"hspace": 0.06})
        for axes, panel in zip(grid.flat, panels, strict=True):
            _panel(axes, panel)
        figure.suptitle("Speedup of a training round over the serial run, with two workers and at native cost")
        meaning = (
            "Blue is faster in steps/s (tabular algorithms: updates/s), and red is slower. Empty cells were not timed."
        )
        limit = "A learner or server that runs beside the two workers needs a third core."
        figure.supxlabel(f"{meaning}\n{limit} {origin}", fontsize=9)
        return svg_bytes(figure)
