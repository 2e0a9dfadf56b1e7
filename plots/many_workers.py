"""Each architecture's return over its number of workers, and over the bytes that it sends."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import cycle

from matplotlib.axes import Axes

from prl.records import Record
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import Canvas, new_canvas
from prl.report.figures.drawing import BLACK, GREY, OTHER_COLOURS, PALETTE
from prl.report.results import StudyResults
from prl.report.tables import Table, number_in
from prl.study.kinds import COUNT, measures
from prl.study.planning.table import Values

Lines = dict[str, dict[int, Measured]]  # by label, then by the number of workers
_MARKERS = "os^Dv"
_DIVIDES_LEARNING = "the learning too"
_LABEL_GAP = 0.055  # as a share of the vertical axis


@measures(COUNT)
def samples_per_update(record: Record) -> float:
    epochs = record["configuration"]["hyperparameters"].get("epochs", 1)
    return float(epochs * record["counts"]["environment_steps"] / record["counts"]["updates"])


def lead_over_control(study: StudyResults, row: Values) -> Measured | None:
    """A row that the comparison does not name, such as a serial one, has no lead."""
    leads = (estimate for estimate in study.estimates.values() if estimate.comparison == f"{study.name}.lead")
    return next((lead for lead in leads if lead.subject == row["cell"]), None)


def divided_work(study: StudyResults, row: Values) -> str | None:
    configuration = study.runs(row["cell"])[0]["configuration"]
    if configuration["workers"] == 1:
        return None
    return "only the rollouts" if configuration["agreement"] == "none" else _DIVIDES_LEARNING


def _lines(study: StudyResults, table: Table, column: str) -> Lines:
    lines: Lines = {}
    for row, cell in zip(table.measured, table.column(column), strict=True):
        figure = number_in(cell)
        if figure and isinstance(figure.estimate, Measured):
            workers = study.runs(figure.estimate.subject)[0]["configuration"]["workers"]
            lines.setdefault(str(row.cells[0]), {})[workers] = figure.estimate
    return lines


def _write_labels(axes: Axes, lines: Lines, colours: Mapping[str, str]) -> dict[str, float]:
    """Names each line in the right margin, and moves names apart that would overlap. Returns their heights."""
    bottom, top = axes.get_ylim()
    ends = {label: (points[max(points)].value - bottom) / (top - bottom) for label, points in lines.items()}
    gap = min(_LABEL_GAP, 1 / len(ends))
    height = -gap
    heights = {}
    for rank, label in enumerate(sorted(ends, key=ends.__getitem__), 1):
        height = min(max(ends[label], height + gap), 1 - gap * (len(ends) - rank))
        axes.text(1.01, height, label, color=colours[label], va="center", fontsize=9, transform=axes.transAxes)
        heights[label] = height
    return heights


def _draw_serial(axes: Axes, serial: Measured) -> None:
    axes.axhline(serial.value, color=BLACK, linewidth=1, linestyle="--")
    axes.axhspan(serial.low, serial.high, color=BLACK, alpha=0.06, linewidth=0)


def _draw_panel(axes: Axes, lines: Lines, control: str) -> None:
    serial = [label for label, points in lines.items() if max(points) == 1]
    parallel = [label for label in lines if label not in serial]
    colours = dict(zip(parallel, cycle((*PALETTE, *OTHER_COLOURS)))) | dict.fromkeys(serial, BLACK) | {control: GREY}
    for label in serial:
        _draw_serial(axes, lines[label][1])
    for index, (label, marker) in enumerate(zip(parallel, cycle(_MARKERS))):
        # The lines are moved slightly apart, so that their intervals do not hide each other.
        shift = 1.2 ** ((index + 0.5) / len(parallel) - 0.5)
        points = {workers * shift: point for workers, point in lines[label].items()}
        axes.plot(list(points), [point.value for point in points.values()], color=colours[label])
        for place, point in points.items():
            axes.vlines(place, point.low, point.high, color=colours[label], linewidth=1)
            axes.plot(place, point.value, marker, color=colours[label], zorder=3)
    ticks = sorted({workers for label in parallel for workers in lines[label]})
    axes.set_xscale("log")
    axes.set_xticks(ticks, map(str, ticks))
    axes.minorticks_off()
    _write_labels(axes, lines, colours)


def returns_figure(study: StudyResults, tables: Mapping[str, str], column: str, control: str = "") -> Canvas | None:
    """A panel for each table, which maps to its title, and a line for each label in the table's first column."""
    panels = {}
    for name, title in tables.items():
        if isinstance(table := study.item(name), Table) and (lines := _lines(study, table, column)):
            panels[title] = lines
    if not panels:
        return None
    canvas = new_canvas((6 * len(panels), 4.4), ncols=len(panels))
    for axes, (title, lines) in zip(canvas.panels, panels.items(), strict=True):
        _draw_panel(axes, lines, control)
        axes.set(title=title, xlabel="workers", ylabel=column)
    return canvas


def bytes_figure(study: StudyResults, tables: Sequence[str], workers: int) -> Canvas | None:
    """A point for each row of the tables that has so many workers and shows its bytes."""
    returns: Lines = {}
    sent: Lines = {}
    for name in tables:
        if isinstance(table := study.item(name), Table):
            returns |= _lines(study, table, "final return")
            sent |= _lines(study, table, "bytes per step")
    shown = {label: {workers: returns[label][workers]} for label in sent if workers in sent[label]}
    if not shown:
        return None
    serial = {label: points for label, points in returns.items() if max(points) == 1}
    canvas = new_canvas((9, 5.6))
    axes = canvas.panels[0]
    colours = dict(zip(shown, cycle((*PALETTE, *OTHER_COLOURS)))) | dict.fromkeys(serial, BLACK)
    for points in serial.values():
        _draw_serial(axes, points[1])
    for label, points in shown.items():
        point, place, colour = points[workers], sent[label][workers].value, colours[label]
        divides_learning = divided_work(study, {"cell": point.subject}) == _DIVIDES_LEARNING
        axes.vlines(place, point.low, point.high, color=colour, linewidth=1)
        axes.plot(place, point.value, "o", color=colour, markerfacecolor=colour if divides_learning else "white")
    axes.set(xscale="log", xlabel=f"bytes that {workers} workers send for each step", ylabel="final return")
    heights = _write_labels(axes, shown | serial, colours)
    for label, points in shown.items():
        leader = {"arrowstyle": "-", "color": colours[label], "linewidth": 0.6, "linestyle": ":", "shrinkB": 5}
        place_and_return = (sent[label][workers].value, points[workers].value)
        axes.annotate("", place_and_return, (1.005, heights[label]), textcoords="axes fraction", arrowprops=leader)
    return canvas
