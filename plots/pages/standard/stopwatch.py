"""The part of the standard page for whole trainings that are timed from their launch: one figure and three tables."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Sequence
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.ticker import LogLocator

from prl.study.quantities import evaluation_returns, evaluation_times
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import open_canvas, plain_ticks
from prl.report.figures.drawing import GREY, legend_label
from plots.pages.standard import copies, whole_runs
from plots.pages.standard.figures import cell_colours, line_looks
from plots.pages.standard.groups import Cell, Group
from plots.pages.standard.table_data import COMPARISONS_BY_TABLE, data_table, estimate_fields
from plots.pages.standard.tables import Column, estimate_column, held_seeds, whole_with_interval
from prl.report.records import Record
from plots.render.blocks import Block, Figure, MethodNotes, Row, Table
from plots.render.formats import NOTHING, number, percent, whole, with_interval
from plots.render.text import literal

_CURVE_POINTS = 200
_TITLE_LETTERS = 36
_SECONDS = ("launch_seconds", "run_seconds")
_CAPTION_OF_SEEDS = (
    "Each line is the median over the seeds, and ends when half of them have stopped. Bands span the quartiles."
)
_CAPTION_OF_ONE_SEED = "Every line is the same seed. Modes with the same weights differ only in their seconds."
_METHOD = (
    "The stopwatch runs from the launch to the end of the first of five evaluations in a row that reach the target. "
    "It includes the start-up and the evaluations. The rows take turns, seed by seed.",
    "Seconds and steps are medians over the seeds, and a seed that misses the target counts as infinite. "
    "Steps/s are those of the whole run, with its start-up and evaluations.",
    "A row that learns bitwise the same as its baseline is compared with it seed by seed. Where both miss the target, "
    "their times to the last evaluation are compared. Any other row has learning curves of its own, so its speedup is "
    "a ratio of medians that includes the luck of its seeds. Missed targets can widen that interval to 0 and ∞, or "
    "leave a row of few seeds without one.",
    "Communication is that of worker 0. What threads and processes read in place counts as bytes, but takes no "
    "transfer time apart from waking them. Gradients between threads are not counted.",
)


def _is_identical(cell: Cell) -> str:
    if "launch_speedup" not in cell.estimates:
        return NOTHING
    return "yes" if cell.estimates["launch_speedup"].estimator == "paired_ratio" else "no"


def _share(estimate: Measured) -> str:
    return percent(estimate.value)


_TABLES: dict[str, tuple[str, list[Column]]] = {
    "speedup": (
        "Speedup: seconds from the launch to the target",
        [
            estimate_column("seconds", "launch_seconds", with_interval),
            estimate_column("speedup", "launch_speedup", with_interval),
            estimate_column("steps/s", "launch_throughput", lambda speed: whole(speed.value)),
        ],
    ),
    "convergence": (
        "Convergence: steps to the target",
        [
            estimate_column("steps", "held_steps", whole_with_interval),
            estimate_column("seeds that got there", "held_share", held_seeds),
            ("bitwise as the baseline", _is_identical),
        ],
    ),
    "communication": (
        "Communication: bytes, and shares of the training time",
        [
            estimate_column("bytes per step", "step_bytes", lambda size: number(size.value)),
            estimate_column("transfer", "transfer_share", _share),
            estimate_column("waiting", "waiting_share", _share),
        ],
    ),
}


def _label(cell: Cell) -> str:
    return cell.title + (", oversubscribed" if cell.oversubscribed else "")


def _table(groups: Sequence[Group], part: str) -> list[Block]:
    """Each group's title is a row of its own. The speedups also have the rows that did not run."""
    title, columns = _TABLES[part]
    name = f"stopwatch_{part}"
    rows = []
    fields = []
    for group in groups:
        cells = list(group.cells) if part == "speedup" else group.measured
        if part == "communication":
            cells = [cell for cell in group.having("step_bytes") if cell.estimates["step_bytes"].value]
        if cells:
            rows.append(Row((literal(group.title), *("" for _ in columns)), strong=True))
        for cell in cells:
            texts = [text(cell) for _, text in columns]
            rows.append(Row((literal(_label(cell)), texts[0] if cell.runs else "not run", *texts[1:])))
            row: dict[str, object] = {"group": group.name, "configuration": cell.study_label, "workers": cell.workers}
            for comparison in COMPARISONS_BY_TABLE[name]:
                row |= estimate_fields(comparison, cell.estimates.get(comparison))
            fields.append(row)
    if not rows:
        return []
    headings = ("configuration", *(heading for heading, _ in columns))
    numeric = frozenset(range(1, len(headings)))
    with_intervals = frozenset({"speedup": (1, 2), "convergence": (1,)}.get(part, ()))
    return [
        Table(f"{groups[0].study}.{name}", title, headings, tuple(rows), numeric, with_intervals, data_table(fields))
    ]


def draw_median_return(axes: Axes, runs: Iterable[Record], label: str, look: dict[str, Any]) -> None:
    """Draws the seeds' median return over seconds, and shades the band between their quartiles.

    A seed that has stopped keeps its last return, and the line ends when half of the seeds have stopped.
    """
    curves = [(evaluation_times(run), evaluation_returns(run)) for run in runs]
    start = float(np.median([times[0] for times, _ in curves]))
    end = float(np.median([times[-1] for times, _ in curves]))
    seconds = np.geomspace(start, end, _CURVE_POINTS)
    returns = [np.interp(seconds, times, values) for times, values in curves]
    lower, median, upper = np.quantile(returns, (0.25, 0.5, 0.75), axis=0)
    axes.plot(seconds, median, label=legend_label(label), **look)
    if len({tuple(values) for _, values in curves}) > 1:
        axes.fill_between(seconds, lower, upper, color=look["color"], alpha=0.12, linewidth=0)


def use_logarithmic_seconds(axes: Axes) -> None:
    axes.set_xscale("log")
    axes.set_xlabel(f"{axes.get_xlabel()} (log scale)")
    axes.xaxis.set_major_locator(LogLocator(subs=(1, 3)))
    plain_ticks(axes.xaxis)


def returns_figure(groups: Sequence[Group]) -> Figure:
    """A configuration has the same look in every panel."""
    colours: dict[str, str] = {}
    for group in groups:
        of_cell = cell_colours(group)
        colours |= {cell.title: of_cell[cell.name] for cell in group.having(*_SECONDS)}
    looks = line_looks(colours)
    has_seeds = not all(group.times_whole_runs for group in groups)
    columns = min(3, len(groups))
    rows = -(-len(groups) // columns)
    inches = (max(8.0, 4.2 * columns), 0.8 + 3.2 * rows)
    with open_canvas(f"{groups[0].study}.stopwatch", inches, nrows=rows, ncols=columns) as canvas:
        for axes, group in zip(canvas.panels, groups, strict=False):
            cells = group.having(*_SECONDS)
            for cell in cells:
                draw_median_return(axes, cell.runs.values(), _label(cell), looks[cell.title])
            axes.axhline(cells[0].target or 0, color=GREY, linewidth=1, linestyle="dotted", label="target")
            axes.set(title=textwrap.fill(legend_label(group.title), _TITLE_LETTERS), ylabel="evaluation return")
            axes.set_xlabel(f"seconds from the launch, on {group.records.usable_cores} cores")
            if has_seeds:
                use_logarithmic_seconds(axes)
            else:
                axes.set_xlim(left=0)
        canvas.legend(columns=max(3, columns + 1))
        caption = _CAPTION_OF_SEEDS if has_seeds else _CAPTION_OF_ONE_SEED
        return canvas.figure(caption, "The return over seconds for each configuration", fit=True)


def blocks(groups: Sequence[Group]) -> list[Block]:
    if not groups:
        return []
    with_times = [group for group in groups if group.having(*_SECONDS)]
    made: list[Block] = [returns_figure(with_times)] if with_times else []
    if in_turns := [group for group in groups if group.times_whole_runs]:
        notes = list(whole_runs.METHOD)
        for group in in_turns:
            made += [whole_runs.table(group), whole_runs.command(group)]
            notes += [*copies.sentences(group), *whole_runs.digest_sentences(group)]
        made.append(MethodNotes(tuple(notes)))
    if of_seeds := [group for group in groups if not group.times_whole_runs]:
        made += [table for part in _TABLES for table in _table(of_seeds, part)]
        made.append(MethodNotes(_METHOD))
    return made
