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
from matplotlib.figure import Figure as Drawing
from matplotlib.patches import Rectangle

from prl.bench.filters import LARGE_SIZES, PICTURES, names_in_picture
from prl.bench.results import short_name, was_not_run
from prl.bench.speedup import summarise
from prl.measuring.decisions import Side, compared
from prl.modes import ALL_ON_GPU_LABEL, FIVE_MODES, GPU_LEARNER_LABEL
from prl.report.figures.drawing import GREY
from prl.statistics import Estimate

Matrix = dict[str, dict[str, float]]  # by algorithm and mode; NaN where the machine could not run it

_ROW = re.compile(r"([^/]+)/round/([^/]+)(?:/workers:(\d+))?(?:/ranks:(\d+))?(?:/(.+))?")
_GPU_LEARNER = "gpu, learner"
_PLACES = FIVE_MODES | {_GPU_LEARNER: GPU_LEARNER_LABEL, "auto": "auto"}
_LARGE_COLUMNS = {"serial": "serial", "auto": "auto", _GPU_LEARNER: GPU_LEARNER_LABEL, "gpu": ALL_ON_GPU_LABEL}
# A panel with fewer columns leaves room for this many, so that its cells are no wider than the others.
_FEWEST_COLUMNS = 5
_UNDECIDED = "#c9cdd2"
_KEY = "Speedup over the serial run.   Blue: faster.   Red: slower.   Grey: undecided.   *: oversubscribed.   "
_SYNTHETIC = (
    "The costly rows are synthetic. 'busy' adds that much CPU time to every step.\n"
    "The HalfCheetah rows have settings that were arranged to make collecting about half of a round."
)
# Tabular agents use another method on MPI than elsewhere, so each method gets a line of its own.
_METHODS_OF_AGENTS = {"shared": "one shared table", "server": "averaged tables"}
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
# The column, a part of the row's name, and the variant in which the algorithm has that mode.
_MISSING_CELLS = (
    ("gpu", ", agents/", "cheap steps"),
    ("gpu", ", rollouts", "agents"),
    ("auto", ", agents", "rollouts"),
    ("auto", ", model", "rollouts"),
)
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

    A row of the matrix is an algorithm, then a table's source of experience after a comma, then the ending of the
    benchmark's name, then /workers:W if W is above 2. MPI jobs with more ranks than `cores` count as oversubscribed.
    """
    rows = [dict(result) for result in results]
    names = [short_name(str(row["name"])) for row in rows]
    drawn = set().union(*(names_in_picture(names, each) for each in ([picture] if picture else PICTURES)))
    matrix: Matrix = {}
    for result in rows if any("estimate" in row for row in rows) else summarise(rows):
        name = short_name(str(result["name"]))
        match = _ROW.fullmatch(name)
        if not match or name not in drawn or not ("estimate" in result or was_not_run(result)):
            continue
        algorithm, mode_name, workers, ranks, cost = match.groups()
        words = mode_name.split("_")
        row = ", ".join([algorithm, *(word for word in words if word in _EXPERIENCE)]) + (f"/{cost}" if cost else "")
        if int(workers or 0) > 2:
            row += f"/workers:{workers}"
        mode = ", ".join(_WORDS.get(word, word) for word in words if word not in _EXPERIENCE)
        matrix.setdefault(row, {})[mode] = _cell(result, int(ranks or 0) > cores)
    return matrix


def _variant(mode: str) -> str:
    return mode.partition(", ")[2]


def _place(mode: str) -> str:
    return _GPU_LEARNER if mode.startswith(_GPU_LEARNER) else mode.partition(", ")[0]


def _column_order(mode: str) -> tuple[int, str, int]:
    variant = _variant(mode)
    return [*_VARIANTS, variant].index(variant), variant, list(_PLACES).index(_place(mode))


def _row_order(row: str) -> tuple[bool, bool, str]:
    """Tables come last, so that an algorithm has the same line with cheap and with costly steps."""
    return ", " in row, ", agents" not in row, row


def _row_name(row: str) -> str:
    name, *endings = row.split("/")
    algorithm, comma, experience = name.partition(", ")
    details = ", ".join(LARGE_SIZES.get(ending, ending) for ending in endings)
    details = re.sub(r"environments:(\d+)", r"\1 envs", details)
    return _SPELLINGS.get(algorithm, algorithm.upper()) + comma + experience + (f"\n{details}" if details else "")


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


def _on_two_lines(heading: str) -> str:
    return "\n".join(heading.rsplit(" ", 1)) if "GPU" in heading else heading


def _panel(axes: Axes, matrix: Matrix, modes: Sequence[str], with_intervals: bool) -> None:
    values = np.array([[own.get(mode, np.nan) for mode in modes] for own in matrix.values()])
    axes.imshow(np.log2(values), cmap="RdBu", vmin=-2, vmax=2, aspect="auto")
    for row, own in enumerate(matrix.values()):
        for mode, value in own.items():
            _write_speedup(axes, modes.index(mode), row, value, with_intervals)
    places = ["MPI\nmessages" if mode == "mpi, all-reduce" else _PLACES[_place(mode)] for mode in modes]
    axes.set_xticks(range(len(modes)), list(map(_on_two_lines, places)), fontsize=9 if with_intervals else 7.5)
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
            is_common = _variant(mode) in _COMMON_VARIANTS or mode.startswith("gpu")
            (common if is_common else others).setdefault(row, {})[mode] = value
    return [panel for panel in (common, others, tabular) if panel]


def matrix_figure(matrix: Matrix, origin: str = "") -> Drawing:
    """The picture of the variants, with a column for each mode of the matrix."""
    panels = _panels(matrix)
    heights = [len(panel) for panel in panels]
    figure = plt.figure(figsize=(12, 0.4 + 0.75 * len(panels) + 0.24 * sum(heights)), layout="constrained")
    grid = figure.subplots(len(panels), height_ratios=heights, squeeze=False, gridspec_kw={"hspace": 0.06})
    for axes, panel in zip(grid.flat, panels, strict=True):
        _variants_panel(axes, panel)
    figure.supxlabel(_KEY + origin, fontsize=9)
    return figure


def _explain_missing_cells(axes: Axes, panel: Matrix, places: Sequence[str]) -> None:
    """A GPU learns a table without rollouts or added CPU time, and auto always learns a table from rollouts."""
    for line, row in enumerate(panel):
        for place, part, text in _MISSING_CELLS:
            if part in row and place in places:
                column = places.index(place)
                axes.text(column, line, f"only with\n{text}", ha="center", va="center", fontsize=7, color=GREY)


def _cells_by_place(cells: Mapping[str, float]) -> dict[str, float]:
    """Each place shows the first of its variants that was measured."""
    by_place = {"serial": 1.0}
    for mode in sorted(cells):
        if math.isnan(by_place.get(_place(mode), math.nan)):
            by_place[_place(mode)] = cells[mode]
    return by_place


def _lines_by_method(row: str, cells: Mapping[str, float]) -> Matrix:
    """The lines of the picture that show one row of the matrix."""
    if ", agents" not in row:
        return {row: _cells_by_place(cells)}
    lines: Matrix = {}
    for variant, method in _METHODS_OF_AGENTS.items():
        if of_method := {mode: value for mode, value in cells.items() if _variant(mode) == variant}:
            lines[f"{row}/{method}"] = _cells_by_place(of_method)
    return lines


def _without_empty_columns(panel: Matrix) -> Matrix:
    measured = {mode for cells in panel.values() for mode, value in cells.items() if not math.isnan(value)}
    return {row: {mode: cells[mode] for mode in cells if mode in measured} for row, cells in panel.items()}


def _bands(matrix: Matrix) -> list[tuple[dict[str, str], dict[str, Matrix]]]:
    """The picture's bands from the top. Each has the headings of its columns by mode, and its panels by title."""
    two_workers: dict[str, Matrix] = {}
    more_workers: dict[str, Matrix] = {}
    large: dict[str, Matrix] = {}
    for key in sorted(matrix, key=_row_order):
        row, _, workers = key.partition("/workers:")
        if row.partition("/")[2] in LARGE_SIZES:
            title = "Many environments" if "/environments:" in row else "Large networks"
            large.setdefault(title, {})[row] = {"serial": 1.0} | matrix[key]
            continue
        steps = "Costly steps (synthetic)" if re.search("/(?!environments:)", row) else "Cheap steps"
        band = more_workers if workers else two_workers
        band.setdefault(f"{steps}, {workers or 2} workers", {}).update(_lines_by_method(row, matrix[key]))
    cpu_places = {place: name for place, name in FIVE_MODES.items() if place != "gpu"}
    bands = ((cpu_places, more_workers), (_PLACES | {"auto": "auto,\nall cores"}, two_workers), (_LARGE_COLUMNS, large))
    return [(columns, panels) for columns, panels in bands if panels]


def five_modes_figure(matrix: Matrix, origin: str = "") -> Drawing:
    """The picture of the five modes and auto: with a worker for each core, with two, and at a GPU's sizes."""
    bands = _bands(matrix)
    heights = [max(map(len, panels.values())) for _, panels in bands]
    figure = plt.figure(figsize=(12, 0.7 + 0.8 * len(bands) + 0.42 * sum(heights)), layout="constrained")
    width = max(len(panels) for _, panels in bands)
    grid = figure.add_gridspec(len(bands), width, height_ratios=heights, hspace=0.05)
    for line, (columns, panels) in enumerate(bands):
        for side, title in enumerate(sorted(panels)):
            axes = figure.add_subplot(grid[line, side])
            panel = _without_empty_columns(panels[title])
            modes = [mode for mode in columns if any(mode in cells for cells in panel.values())]
            _panel(axes, panel, modes, with_intervals=True)
            axes.set_xticklabels([_on_two_lines(columns[mode]) for mode in modes])
            _explain_missing_cells(axes, panel, modes)
            axes.set_title(title)
            axes.set_ylim(heights[line] - 0.5, -0.5)
            axes.set_xlim(-0.5, max(len(modes), _FEWEST_COLUMNS) - 0.5)
    caption = _KEY + origin
    if any("synthetic" in title for _, panels in bands for title in panels):
        caption += "\n" + _SYNTHETIC
    figure.supxlabel(caption, fontsize=9)
    return figure
