"""The standard page's figures: scaling, time by phase, learning curves and communication."""

from __future__ import annotations

import hashlib
import math
import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from itertools import cycle
from typing import Any

import numpy as np
from matplotlib import ticker
from matplotlib.axes import Axes

from prl.study.quantities import TRAFFIC_KINDS
from prl.report.estimates.measured import FAILED_CHECK, Measured
from prl.report.figures.canvas import WIDE_INCHES, open_canvas
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS, OTHER_COLOURS, legend_label, mode_colour
from prl.report.figures.interval_figure import mark_cut_interval
from prl.report.figures.loss_bars import loss_figure
from prl.report.figures.stacked_bars import bars_figure, draw_bars, label_rows
from plots.pages.standard.curves import Curve, curves_of
from plots.pages.standard.groups import Cell, Group
from plots.pages.standard.tables import baseline_words, communicating, level_of, marks
from prl.report.records import Record
from plots.render.blocks import Figure
from plots.render.text import literal, plain
from prl.records import is_unseeded

# The numbers of markers and dashes have no common factor, so every combination occurs before one repeats.
MARKERS = "osD^vPX<>pd*h"
DASHES = ("solid", "dashed", "dotted")
_REFERENCE: dict[str, Any] = {"color": GREY, "linewidth": 1, "linestyle": "dashed"}
_BESIDE: dict[str, Any] = {"loc": "upper left", "bbox_to_anchor": (1.02, 1.0), "fontsize": 9}
_INTERVAL: dict[str, Any] = {"linewidth": 1, "label": "_interval"}
_CAVEATS = {"o": "oversubscribed", "e": "emulated", "u": "other work", "t": "out of turn", "b": "above its bound"}
_CAVEATS |= {
    "r": "too few resets",
    "l": "other length",
    "s": "other seeds",
    "c": "unknown unit",
    "p": "partly reported",
}
_STABLE_BASELINES = re.compile(r"\bsb3|stable.baselines", re.IGNORECASE)
_CURVE_POINTS = 100
# What a learning curve shows is the first of these that its runs have.
_CURVE_KEYS = {"evaluation_return": "evaluation return", "training_return": "training return", "error": "error of Q"}


def _name(group: Group, what: str) -> str:
    """A file name, which stays unique where a user's name has characters that cannot be in it."""
    name = f"{group.study}.{group.name}.{what}"
    safe = re.sub(r"[^\w.-]", "_", name, flags=re.ASCII)
    return name if safe == name else f"{safe}-{hashlib.sha256(name.encode()).hexdigest()[:6]}"


def _with_caveats(title: str, group: Group, table: str, cells: Sequence[Cell]) -> str:
    """Appends to a title the caveats, such as 'emulated', that these configurations have in `table`."""
    letters = {letter for cell in cells for letter in marks(group, table, cell)}
    words = [word for letter, word in _CAVEATS.items() if letter in letters]
    if table == "speedup":
        speedups = [cell.estimates["speedup"] for cell in cells if "speedup" in cell.estimates]
        if any(speedup.faults for speedup in speedups):
            words.append(FAILED_CHECK)
        if len(group.baselines) > 1 and speedups:
            words.insert(0, f"over {group.known[speedups[0].baseline].title}")
    return ", ".join([title, *words])


def _labels(group: Group, table: str, cells: Sequence[Cell]) -> list[str]:
    return [_with_caveats(cell.title, group, table, [cell]) for cell in cells]


def interval_words(estimates: Iterable[Measured]) -> str:
    levels = sorted(set(map(level_of, estimates)) - {""})
    return f"{' or '.join(levels) or 'no valid'} intervals"


def _values(cells: Sequence[Cell], comparison: str, factor: float = 1.0) -> list[float]:
    return [factor * cell.estimates[comparison].value if comparison in cell.estimates else 0.0 for cell in cells]


def draw_curve(axes: Axes, curve: Curve, estimates: Mapping[int, Measured], shift: float = 1.0, **look: Any) -> None:
    """Draws estimates by their workers, moved sideways by the factor `shift`. Oversubscribed ones are hollow."""
    line = {1.0: 1.0} if curve.baseline_workers == 1 else {}
    line |= {workers * shift: estimate.value for workers, estimate in estimates.items()}
    axes.plot(list(line), list(line.values()), **look)
    for workers, estimate in estimates.items():
        axes.plot([workers * shift] * 2, [estimate.low, estimate.high], color=look["color"], **_INTERVAL)
        if estimate.oversubscribed:
            axes.plot(workers * shift, estimate.value, look["marker"], color=look["color"], markerfacecolor="white")


def workers_axis(axes: Axes, curves: Sequence[Curve]) -> list[int]:
    """Makes the horizontal axis a logarithmic one of workers, and returns the counts at its ticks."""
    counts = sorted({curves[0].baseline_workers, *(point.workers for curve in curves for point in curve.points)})
    axes.set_xscale("log", base=2)
    axes.set_xticks(counts, map(str, counts))
    axes.set_xlabel("workers")
    return counts


def _colour_of_mode(group: Group, cell: Cell) -> str:
    """Returns '' for a configuration whose mode has no colour, such as gossip or a user's own trainer."""
    if cell.is_command:
        is_sb3 = _STABLE_BASELINES.search(cell.settings.get("command", ""))
        return MODE_COLOURS["Stable-Baselines3"] if is_sb3 else ""
    options = group.records.plan["cells"][cell.name].get("options", {})
    settings = options | cell.configuration
    if options.get("workers") == "auto":
        return MODE_COLOURS["auto"]
    if settings.get("device", "cpu").startswith("cuda"):
        return MODE_COLOURS["GPU"]
    if settings.get("agreement", "none") not in ("none", "all-reduce"):
        return ""
    if settings.get("schedule") == "free-running":
        return MODE_COLOURS["asynchronous"]
    words = [settings.get("collect", "serial"), settings.get("agreement", ""), settings.get("schedule", "")]
    if settings.get("learner_threads", 1) > 1:
        words.append("threads")
    return mode_colour(" ".join(words))


def cell_colours(group: Group) -> dict[str, str]:
    """Maps the name of each configuration to its mode's colour, or else to a colour that its label has in the study."""
    of_mode = {cell.name: _colour_of_mode(group, cell) for cell in group.cells}
    if len(set(of_mode.values())) == 1 and len({cell.label for cell in group.cells}) > len(DASHES):
        # The group compares more settings of a single mode than dashes can tell apart.
        of_mode = {}
    labels = dict.fromkeys(cell.label for cell in group.known.values())
    of_label = dict(zip(labels, cycle(OTHER_COLOURS), strict=False))
    return {cell.name: of_mode.get(cell.name) or of_label[cell.label] for cell in group.cells}


def line_looks(colours: Mapping[str, str]) -> dict[str, dict[str, Any]]:
    """Gives lines dashes in turn, since exact modes lie on each other. A line that repeats a colour gets markers."""
    looks: dict[str, dict[str, Any]] = {}
    for (title, colour), dashes in zip(colours.items(), cycle(DASHES)):
        repeats = sum(look["color"] == colour for look in looks.values())
        marker = MARKERS[(repeats - 1) % len(MARKERS)] if repeats else ""
        looks[title] = {"color": colour, "linestyle": dashes, "marker": marker, "markevery": 0.15}
        looks[title]["zorder"] = 2 + DASHES.index(dashes) / 10  # A solid line on top would hide the others.
    return looks


def _draw_scaling(speedup: Axes, efficiency: Axes, group: Group, curves: Sequence[Curve], quantity: str) -> None:
    colours = cell_colours(group)
    for index, curve in enumerate(curves):
        cells = [group.known[point.speedup.subject] for point in curve.points]
        # Hollow marks tell which points are oversubscribed.
        label = legend_label(_with_caveats(curve.label, group, "speedup", cells).replace(f", {_CAVEATS['o']}", ""))
        look: dict[str, Any] = {"color": colours[cells[0].name], "marker": MARKERS[index % len(MARKERS)]}
        look |= {"label": label, "linestyle": "dashed" if curve.points[0].hosts > 1 else "solid"}
        draw_curve(speedup, curve, {point.workers: point.speedup for point in curve.points}, **look)
        efficiencies = {point.workers: point.efficiency for point in curve.points if point.efficiency}
        draw_curve(efficiency, curve, efficiencies, **look)
    points = [point for curve in curves for point in curve.points]
    first = curves[0].baseline_workers
    counts = workers_axis(speedup, curves)
    workers_axis(efficiency, curves)
    speedup.plot(counts, [count / first for count in counts], **_REFERENCE)
    efficiency.axhline(1, label="linear scaling", **_REFERENCE)
    efficiency.plot([], [], "|", color=BLACK, markersize=10, label=interval_words(point.speedup for point in points))
    if any(point.speedup.oversubscribed for point in points):
        efficiency.plot([], [], "o", color=BLACK, markerfacecolor="white", label=_CAVEATS["o"])
    speedup.set_yscale("log", base=2)
    speedup.yaxis.set_major_formatter("{x:.3g}")
    speedup.set_ylabel(textwrap.fill(quantity, 30))
    # The rough interval of a few runs would otherwise flatten every curve.
    heights = [1.0, counts[-1] / first, *(point.speedup.value for point in points)]
    speedup.set_ylim(min(heights) / 1.5, max(heights) * 1.2)
    highest = max([1.0, *(point.efficiency.value for point in points if point.efficiency)])
    efficiency.set(ylabel="parallel efficiency", ylim=(0, 1.15 * highest))
    efficiency.yaxis.set_major_formatter(ticker.PercentFormatter(1.0))
    efficiency.legend(**_BESIDE)


def _draw_speeds(axes: Axes, group: Group, comparison: str, quantity: str) -> None:
    cells = group.having(comparison)
    quantity += f", with {interval_words(cell.estimates[comparison] for cell in cells)}"
    label_rows(axes, _labels(group, "speedup", cells))
    values = _values(cells, comparison)
    colours = cell_colours(group)
    for row, cell in enumerate(cells):
        # A black bar would hide its interval.
        fill = GREY if colours[cell.name] == BLACK else colours[cell.name]
        axes.barh(row, values[row], 0.6, color="white" if cell.oversubscribed else fill, edgecolor=colours[cell.name])
        estimate = cell.estimates[comparison]
        axes.plot([estimate.low, estimate.high], [row, row], color=BLACK, **_INTERVAL)
    if comparison == "speedup":
        axes.axvline(1, **_REFERENCE)
    axes.set(xlabel=quantity, xlim=(0, min(axes.get_xlim()[1], 4 * max(1.0, *values))))


def _mark_cut_intervals(drawing: Any) -> None:
    for axes in drawing.axes:
        for line in [line for line in axes.lines if line.get_label() == _INTERVAL["label"]]:
            mark_cut_interval(axes, line.get_xydata(), line.get_color())


def speed_figure(group: Group) -> list[Figure]:
    """Curves where a mode ran with several numbers of workers, and otherwise bars."""
    if not group.having("throughput"):
        return []
    curves = curves_of(group)
    quantity = f"{'scaled speedup' if group.scaling == 'weak' else 'speedup'} over {plain(baseline_words(group))}"
    scales = any(len(curve.points) > 1 for curve in curves)
    if group.commands and not all(point.efficiency for curve in curves for point in curve.points):
        scales = False  # Different programs do not start from one point.
    inches = (10.0, 3.4) if scales else (8.2, 0.8 + 0.3 * len(group.having("throughput")))
    with open_canvas(_name(group, "speedup"), inches, ncols=2 if scales else 1) as canvas:
        if scales:
            _draw_scaling(canvas.panels[0], canvas.panels[1], group, curves, quantity)
        elif curves:
            _draw_speeds(canvas.panels[0], group, "speedup", quantity)
        else:
            _draw_speeds(canvas.panels[0], group, "throughput", "steps/s")
        _mark_cut_intervals(canvas.drawing)
        caption = f"{literal(group.title)}. An interval that ends in an arrowhead continues beyond the axis."
        return [canvas.figure(caption, "The speed of each configuration.", fit=True)]


def losses_figure(group: Group) -> list[Figure]:
    cells = group.with_losses
    if not cells:
        return []
    bars = {label: cell.estimates for label, cell in zip(_labels(group, "losses", cells), cells, strict=True)}
    return [loss_figure(_name(group, "losses"), {group.title: bars}, plain(baseline_words(group)))]


def phase_bars(name: str, titles: Sequence[str], phases: Mapping[str, Sequence[float]], unit: str) -> Figure:
    caption = (
        "Where worker 0's time goes. Each phase includes its communication, and shorter is faster. "
        "The bars are not paired, so their ratios can differ from the speedups."
    )
    return bars_figure(name, {"": (titles, phases)}, unit, caption, "Bars of collection and learning time.")


def time_figure(group: Group) -> list[Figure]:
    cells = group.having("collecting_microseconds")
    if not cells:
        return []
    phases = {
        "collecting, or waiting for rollouts": _values(cells, "collecting_microseconds"),
        "learning": _values(cells, "learning_microseconds"),
    }
    return [phase_bars(_name(group, "time"), _labels(group, "time", cells), phases, "microseconds per step")]


def communication_figure(group: Group) -> list[Figure]:
    cells = communicating(group)
    if not cells:
        return []
    labels = _labels(group, "communication", cells)
    with open_canvas(_name(group, "communication"), (9.6, 1.1 + 0.3 * len(cells)), ncols=2, sharey=True) as canvas:
        moved, spent = canvas.panels
        # Both panels share one legend, and waking a thread takes time but no bytes.
        users = {kind: cells if group.having(f"{kind}_milliseconds") else [] for kind in TRAFFIC_KINDS}
        draw_bars(moved, labels, {kind: _values(users[kind], f"{kind}_bytes", 1e-6) for kind in users})
        draw_bars(spent, labels, {kind: _values(users[kind], f"{kind}_milliseconds") for kind in users})
        moved.set_xlabel("MB per round")
        spent.set_xlabel("transfer, ms per round (no intervals)")
        canvas.legend(columns=len(users))
        caption = "What worker 0 sends and receives in a round, and how long that takes without waiting."
        return [canvas.figure(caption, "Bars of bytes and transfer time by kind.", fit=True)]


def _points(record: Record, key: str) -> list[Record]:
    return [point for point in record.get("curve", ()) if point.get(key) is not None]


def _draw_seeds(axes: Axes, look: dict[str, Any], title: str, seeds: list[list[Record]], axis: str, key: str) -> None:
    """Seeds have their points at different places, so they are interpolated over the span that all of them cover."""
    look = look | {"label": legend_label(title)}
    start = max(points[0][axis] for points in seeds)
    end = min(points[-1][axis] for points in seeds)
    if end - start <= min(points[-1][axis] - points[0][axis] for points in seeds) / 2:
        # The seeds hardly overlap, so a median would leave out most of each.
        look["label"] = legend_label(f"{title}, single seeds")
        look |= {"marker": look["marker"] or ".", "markevery": None}
        for points in seeds:
            axes.plot([point[axis] for point in points], [point[key] for point in points], linewidth=1, **look)
            look["label"] = "_seed"
        return
    grid = np.linspace(start, end, min(_CURVE_POINTS, max(map(len, seeds))))
    values = [np.interp(grid, [point[axis] for point in points], [point[key] for point in points]) for points in seeds]
    axes.plot(grid, np.median(values, axis=0), **look)
    low, high = np.quantile(values, [0.25, 0.75], axis=0)
    axes.fill_between(grid, low, high, color=look["color"], alpha=0.12, linewidth=0)


def _panel_colours(titles: Sequence[str], wanted: Mapping[str, str]) -> dict[str, str]:
    """A mode keeps its colour. Any other curve gets a spare one if an earlier curve has the colour that it wants."""
    spare = [colour for colour in OTHER_COLOURS if colour not in map(wanted.get, titles)]
    colours: dict[str, str] = {}
    for title in titles:
        is_free = title in wanted and wanted[title] not in colours.values()
        is_mode = wanted.get(title) in MODE_COLOURS.values()
        colours[title] = wanted[title] if is_free or is_mode else spare.pop(0)
    return colours


def learning_curves(
    name: str,
    runs: Mapping[str, Sequence[Record]],
    target: float | None,
    timed: bool,
    colours: Mapping[str, str] | None = None,
) -> list[Figure]:
    """`runs` and `colours` are keyed by title. Up to seven curves of one quantity and environment share a panel."""
    alike: dict[tuple[str, str], list[str]] = {}
    for title, seeds in runs.items():
        if key := next((key for key in _CURVE_KEYS if all(_points(run, key) for run in seeds)), ""):
            alike.setdefault((key, seeds[0].get("configuration", {}).get("environment", "")), []).append(title)
    rows = []
    for (key, environment), titles in alike.items():
        size = math.ceil(len(titles) / math.ceil(len(titles) / len(OTHER_COLOURS)))
        rows += [(key, environment, titles[first : first + size]) for first in range(0, len(titles), size)]
    if not rows:
        return []
    across = {"steps": "environment steps"}
    if timed:
        across["seconds"] = "seconds of training"
    inches = (WIDE_INCHES if timed else 9.6, 3.2 * len(rows))
    with open_canvas(name, inches, nrows=len(rows), ncols=len(across), sharey="row") as canvas:
        for start, (key, environment, titles) in zip(range(0, len(canvas.panels), len(across)), rows, strict=True):
            row = canvas.panels[start : start + len(across)]
            for axes, (axis, label) in zip(row, across.items(), strict=True):
                for title, look in line_looks(_panel_colours(titles, colours or {})).items():
                    _draw_seeds(axes, look, title, [_points(run, key) for run in runs[title]], axis, key)
                if target is not None and key != "error":
                    axes.axhline(target, label="target", **_REFERENCE)
                axes.set_xlabel(label)
            row[0].xaxis.set_major_formatter(ticker.EngFormatter(sep=""))
            row[0].set(ylabel=_CURVE_KEYS[key], title=environment.rpartition("/")[2])
            row[-1].fill_between([], [], color=GREY, alpha=0.2, linewidth=0, label="middle half of the seeds")
            row[-1].legend(**_BESIDE)
        caption = "Learning curves. A line is the median over seeds, and its band holds the middle half of them."
        return [canvas.figure(caption, "A learning curve for each configuration.", fit=True)]


def learning_figure(group: Group) -> list[Figure]:
    cells = group.having("last_return", "last_error")
    targets = {cell.target for cell in cells}
    labels = _labels(group, "seconds_to_target" if group.timed else "steps_to_target", cells)
    seeds = [[cell.record] if is_unseeded(cell.record) else list(cell.runs.values()) for cell in cells]
    if len(set(map(len, seeds))) > 1:
        labels = [f"{label}, n = {len(records)}" for label, records in zip(labels, seeds, strict=True)]
    runs = dict(zip(labels, seeds, strict=True))
    of_cell = cell_colours(group)
    colours = {label: of_cell[cell.name] for label, cell in zip(labels, cells, strict=True)}
    if group.commands:
        # A command names no environment, and would otherwise never share a panel with prl.
        runs = {label: [{"curve": run.get("curve", ())} for run in records] for label, records in runs.items()}
    target = targets.pop() if len(targets) == 1 else None
    return learning_curves(_name(group, "learning"), runs, target, group.timed, colours)
