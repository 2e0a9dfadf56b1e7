"""Draws the rows ALGORITHM/round/MODE/workers:W as speedups over each algorithm's serial row."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes

from benchmarks.table import short_name
from plots.figures.drawing import style, svg_bytes

Matrix = dict[str, dict[str, float]]  # by algorithm and mode

# The rows to draw: without a step cost, with the one or two workers that every mode has, and no host kernels.
_ROW = re.compile(r"([^/]+)/round/([^/]+)/workers:[12](/ranks:\d+)?")
_WORDS = {"split": "all-reduce", "remote": "central inference", "free": "async", "kernels": "own kernels"}
_EXPERIENCE = ("agents", "model", "pool")


def speedups(results: Sequence[Mapping[str, Any]]) -> Matrix:
    """The speedup of each algorithm in each mode. A tabular algorithm has one column per source of experience."""
    rates: Matrix = {}
    for result in results:
        match = _ROW.fullmatch(short_name(str(result["name"])))
        if match and not result.get("error_occurred"):
            words = match[2].split("_")
            column = ", ".join([match[1], *(word for word in words if word in _EXPERIENCE)])
            mode = ", ".join(_WORDS.get(word, word) for word in words if word not in _EXPERIENCE)
            rates.setdefault(column, {})[mode] = result.get("steps/s") or result["updates/s"]
    return {
        column: {mode: rate / modes["serial"] for mode, rate in modes.items() if mode != "serial"}
        for column, modes in rates.items()
        if "serial" in modes and len(modes) > 1
    }


def _panel(axes: Axes, matrix: Matrix) -> None:
    places = ("serial", "threads", "processes", "mpi", "gpu")
    modes = sorted({mode for own in matrix.values() for mode in own}, key=lambda m: (places.index(m.split(",")[0]), m))
    values = np.array([[own.get(mode, np.nan) for own in matrix.values()] for mode in modes])
    axes.imshow(np.log2(values), cmap="RdBu", vmin=-2, vmax=2, aspect="auto")
    for (row, column), value in np.ndenumerate(values):
        if np.isfinite(value):
            colour = "black" if 0.42 < value < 2.4 else "white"
            axes.text(
                column,
                row,
                f"{value:.2f}" if value >= 0.01 else f"{value:.1g}",
                ha="center",
                va="center",
                fontsize=7.5,
                color=colour,
            )
    axes.set_xticks(range(len(matrix)), [column.replace(", ", "\n") for column in matrix], fontsize=8)
    axes.set_yticks(range(len(modes)), modes, fontsize=8)
    axes.tick_params(top=True, labeltop=True, bottom=False, labelbottom=False, length=0)
    axes.grid(False)


def matrix_figure(matrix: Matrix) -> bytes:
    parts = [
        {column: own for column, own in matrix.items() if (", " in column) == tabular} for tabular in (False, True)
    ]
    parts = [part for part in parts if part]
    heights = [3 + len({mode for own in part.values() for mode in own}) for part in parts]
    with style("speedups"):
        figure = plt.figure(figsize=(9, 0.5 + 0.2 * sum(heights)), layout="constrained")
        for axes, part in zip(
            figure.subplots(len(parts), height_ratios=heights, squeeze=False).flat, parts, strict=True
        ):
            _panel(axes, part)
        figure.suptitle("Speedup over serial with two workers: steps/s, or updates/s of tables")
        return svg_bytes(figure)
