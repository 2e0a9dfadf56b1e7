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
from matplotlib.patches import Rectangle

from benchmarks.filters import PICTURES
from benchmarks.speedup import summarise
from benchmarks.table import short_name, was_not_run
from plots.figures.drawing import GREY, style, svg_bytes
from prl.measuring.decisions import Side, compared
from prl.modes import FIVE_MODES
from prl.statistics import Estimate

Matrix = dict[str, dict[str, float]]  # by algorithm and mode; NaN where the machine could not run it

_ROW = re.compile(r"([^/]+)/round/([^/]+)(?:/workers:\d+)?(?:/ranks:(\d+))?(?:/(.+))?")
_PLACES = FIVE_MODES | {"auto": "auto"}
_UNDECIDED = "#c9cdd2"
_KEY = "Speedup over the serial run.   Blue: faster.   Red: slower.   Grey: undecided.   *: oversubscribed.   "
_WORDS = {"split": "all-reduce", "remote": "central inference", "free": "async", "kernels": "own kernels"}
_EXPERIENCE = ("agents", "model", "pool", "rollouts")
# The headings of the figure's columns in their order, by what follows the place in a mode of a Matrix.
_COMMON_VARIANTS = {"all-reduce": "all-reduce", "pipelined": "pipelined", "async": "asynchronous"}
_VARIANTS = _COMMON_VARIANTS | {
    "central inference": "central\ninference",
    "central inference, pipelined": "central inference,\npipelined",
    "server": "parameter server",
    "server, async": "asynchronous\nparameter server",
    "gossip": "gossip",
    "gossip, async": "asynchronous gossip",
    "hogwild, async": "Hogwild",
    "": "central learner",
    "partition": "partitioned table",
    "shared": "shared table",
    "experience": "experience server",
    "gradients": "gradient server",
}
_SPELLINGS = {"vtrace": "V-trace", "q-learning": "Q-learning"}


class Speedup(float):
    """A measured cell of a Matrix: the speedup, which also carries its interval."""

    estimate: Estimate
    oversubscribed: bool


def _cell(result: Mapping[str, Any], has_ranks_without_core: bool) -> float:
    if "estimate" not in result:
        return math.nan
    cell = Speedup(result["speedup"])
    cell.estimate = result["estimate"]
    cell.oversubscribed = has_ranks_without_core or result.get("label") == "oversubscribed"
    return cell


def speedups(results: Sequence[Mapping[str, Any]], picture: str = "", cores: float = math.inf) -> Matrix:
    """The speedups of one of PICTURES, or of both, from repetitions or from their summary.

    A row of the matrix is an algorithm, then a table's source of experience after a comma, then any costly steps
    after a slash. MPI jobs with more ranks than `cores` count as oversubscribed.
    """
    drawn = re.compile(PICTURES[picture] if picture else "|".join(PICTURES.values()))
    rows = [dict(result) for result in results]
    matrix: Matrix = {}
    for result in rows if any("estimate" in row for row in rows) else summarise(rows):
        name = short_name(str(result["name"]))
        match = _ROW.fullmatch(name)
        if not match or not drawn.search(name) or not ("estimate" in result or was_not_run(result)):
            continue
        algorithm, mode_name, ranks, cost = match.groups()
        words = mode_name.split("_")
        row = ", ".join([algorithm, *(word for word in words if word in _EXPERIENCE)]) + (f"/{cost}" if cost else "")
        mode = ", ".join(_WORDS.get(word, word) for word in words if word not in _EXPERIENCE)
        matrix.setdefault(row, {})[mode] = _cell(result, int(ranks or 0) > cores)
    return matrix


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
    return [*_VARIANTS, variant].index(variant), variant, list(_PLACES).index(_place(mode))


def _row_order(row: str) -> tuple[bool, bool, bool, str]:
    """Cheap steps come first, and tables last, so that an algorithm has the same line in both panels."""
    return "/" in row, ", " in row, row.endswith("model"), row


def _row_name(row: str) -> str:
    name, _, cost = row.partition("/")
    algorithm, comma, experience = name.partition(", ")
    return _SPELLINGS.get(algorithm, algorithm.upper()) + comma + experience + (f"\n{cost}" if cost else "")


def _write_speedup(axes: Axes, column: int, row: int, value: float, with_interval: bool) -> None:
    text = f"{value:.2f}" if value >= 0.01 else f"{value:.1g}"
    colour = "black" if 0.42 < value < 2.4 else "white"
    if math.isnan(value):
        text, colour = "not run", GREY
    height = float(row)
    if isinstance(value, Speedup):
        text += "*" if value.oversubscribed else ""
        if compared(value.estimate) is Side.UNDECIDED:
            axes.add_patch(Rectangle((column - 0.5, row - 0.5), 1, 1, facecolor=_UNDECIDED, linewidth=0))
            colour = "black"
        if with_interval and value.estimate.n > 1:
            bounds = f"[{value.estimate.low:.2f}, {value.estimate.high:.2f}]"
            axes.text(column, row + 0.25, bounds, ha="center", va="center", fontsize=7, color=colour)
            height -= 0.13
    axes.text(column, height, text, ha="center", va="center", fontsize=9, color=colour)


def _panel(axes: Axes, matrix: Matrix, modes: Sequence[str], with_intervals: bool) -> None:
    values = np.array([[own.get(mode, np.nan) for mode in modes] for own in matrix.values()])
    axes.imshow(np.log2(values), cmap="RdBu", vmin=-2, vmax=2, aspect="auto")
    for row, own in enumerate(matrix.values()):
        for mode, value in own.items():
            _write_speedup(axes, modes.index(mode), row, value, with_intervals)
    places = ["MPI\nmessages" if mode == "mpi, all-reduce" else _PLACES[_place(mode)] for mode in modes]
    axes.set_xticks(range(len(modes)), places, fontsize=9 if with_intervals else 7.5)
    axes.set_yticks(range(len(matrix)), list(map(_row_name, matrix)), fontsize=9)
    axes.tick_params(top=True, labeltop=True, bottom=False, labelbottom=False, length=0)
    axes.spines["bottom"].set_visible(False)
    axes.grid(False)


def _variants_panel(axes: Axes, matrix: Matrix) -> None:
    modes = sorted({mode for own in matrix.values() for mode in own}, key=_column_order)
    _panel(axes, matrix, modes, with_intervals=False)
    for variant, group in groupby(modes, key=_variant):
        columns = [modes.index(mode) for mode in group]
        axes.axvline(columns[0] - 0.5, color="black", linewidth=0.8)
        middle = (columns[0] + columns[-1]) / 2, -0.5
        heading = _VARIANTS.get(variant, variant)
        axes.annotate(heading, middle, (0, 22), textcoords="offset points", ha="center", fontsize=9, fontweight="bold")


def _panels(matrix: Matrix) -> list[Matrix]:
    """The common variants, the other variants, and the tabular algorithms."""
    common: Matrix = {}
    others: Matrix = {}
    tabular: Matrix = {}
    for row, own in matrix.items():
        if ", " in row:
            tabular[row] = own
            continue
        for mode, value in own.items():
            is_common = _variant(mode) in _COMMON_VARIANTS or _place(mode) == "gpu"
            (common if is_common else others).setdefault(row, {})[mode] = value
    return [panel for panel in (common, others, tabular) if panel]


def matrix_figure(matrix: Matrix, origin: str = "") -> bytes:
    """The picture of the variants, with a column for each mode of the matrix."""
    panels = _panels(matrix)
    heights = [len(panel) for panel in panels]
    with style("speedups"):
        figure = plt.figure(figsize=(12, 0.4 + 0.75 * len(panels) + 0.24 * sum(heights)), layout="constrained")
        grid = figure.subplots(len(panels), height_ratios=heights, squeeze=False, gridspec_kw={"hspace": 0.06})
        for axes, panel in zip(grid.flat, panels, strict=True):
            _variants_panel(axes, panel)
        figure.supxlabel(_KEY + origin, fontsize=9)
        return svg_bytes(figure)


def _explain_missing_gpu_cells(axes: Axes, panel: Matrix) -> None:
    """A table's agents step inside the GPU's kernel, where CPU time cannot be added to a step."""
    column = list(_PLACES).index("gpu")
    for line, row in enumerate(panel):
        if ", agents/" in row:
            axes.text(column, line, "only with\ncheap steps", ha="center", va="center", fontsize=7, color=GREY)


def five_modes_figure(matrix: Matrix, origin: str = "") -> bytes:
    """The picture of the five modes and auto, with cheap steps beside costly ones."""
    panels: dict[str, Matrix] = {}
    for row in sorted(matrix, key=_row_order):
        # An algorithm that collects on the GPU is shown with that, and else with its learner on the GPU.
        cells = {_place(mode): matrix[row][mode] for mode in sorted(matrix[row], reverse=True)}
        panels.setdefault("Costly steps" if "/" in row else "Cheap steps", {})[row] = {"serial": 1.0} | cells
    rows = max(map(len, panels.values()))
    with style("speedups"):
        figure = plt.figure(figsize=(12, 1.0 + 0.42 * rows), layout="constrained")
        grid = figure.subplots(1, len(panels), squeeze=False)
        for axes, (title, panel) in zip(grid.flat, panels.items(), strict=True):
            _panel(axes, panel, list(_PLACES), with_intervals=True)
            _explain_missing_gpu_cells(axes, panel)
            axes.set_title(title)
            axes.set_ylim(rows - 0.5, -0.5)
        figure.supxlabel(_KEY + origin, fontsize=9)
        return svg_bytes(figure)
