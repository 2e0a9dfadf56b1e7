"""Draws what `make bench` has run: each benchmark's share of the limit, or its time where limits are not known.

One panel a program, one row for benchmarks that differ in one size alone (environments, bytes, ...), a point for each,
from the smallest, light, to the largest, dark.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.colors import LinearSegmentedColormap
from matplotlib.figure import Figure as Drawing
from matplotlib.ticker import FuncFormatter, LogLocator, NullFormatter

from prl.bench.results import SECONDS, short_name, wall_seconds
from prl.report.figures.drawing import BLUE, GREY

Results = Sequence[Mapping[str, Any]]

_COLUMN_INCHES, _LABEL_INCHES, _GAP_INCHES = 6.6, 3.15, 0.25
_ROW_INCHES, _PANEL_INCHES, _TOP_INCHES = 0.165, 0.78, 0.55
_SHORT_AXIS = 100  # a shorter one may hold fewer than two powers of ten, so it has ticks at 2 and 5 too
_SHADES = LinearSegmentedColormap.from_list("sizes", ["#b9dcf0", BLUE, "#00263d"])
_SIZE = re.compile(r"(?:(\w+):)?(\d+)$")


@dataclass
class Panel:
    title: str
    size: str = ""  # what the points of a row differ in, from least to most
    rows: dict[str, dict[int, float]] = field(default_factory=lambda: defaultdict(dict))  # label: size: value

    @property
    def inches(self) -> float:
        return _PANEL_INCHES + _ROW_INCHES * len(self.rows)


def _sizes(name: str) -> dict[str, tuple[int, int]]:
    """Where a name has which number, by what it counts: `a/bytes:4/8` -> {"bytes": (1, 4), "": (2, 8)}."""
    matches = ((place, _SIZE.fullmatch(part)) for place, part in enumerate(name.split("/")))
    return {match[1] or "": (place, int(match[2])) for place, match in matches if match}


def _without(parts: Sequence[str], places: set[int]) -> str:
    return "/".join(part for place, part in enumerate(parts) if place not in places)


def panel_of(program: str, results: Results, key: str) -> Panel:
    """Values are those of `key`, of results that have it."""
    values = {short_name(str(result["name"])): float(result[key]) for result in results if result.get(key)}
    found: dict[str, set[int]] = defaultdict(set)
    for name in values:
        for what, (_, size) in _sizes(name).items():
            found[what].add(size)
    # Rows run along the size that takes most values; every other one stays in their labels.
    along = max(found, key=lambda what: len(found[what]), default=None)
    names = [name.split("/") for name in values]
    common = next((i for i, parts in enumerate(zip(*names, strict=False)) if len(set(parts)) > 1), 0)
    panel = Panel(program.replace("_", " "))
    if along is not None and len(found[along]) > 1:
        panel.size = f"{along or 'length'} {min(found[along]):,} to {max(found[along]):,}"
    for name, value in values.items():
        place, size = _sizes(name).get(along, (-1, 0)) if along is not None else (-1, 0)
        panel.rows[_without(name.split("/"), {*range(common), place})][size] = value
    return panel


def _draw(axes: Axes, panel: Panel, limits: tuple[float, float], of_limit: bool) -> None:
    sizes = sorted({size for points in panel.rows.values() for size in points})
    for row, points in enumerate(panel.rows.values()):
        ordered = sorted(points.items())
        axes.plot([value for _, value in ordered], [row] * len(ordered), color="#c8ced6", linewidth=1, zorder=2)
        for size, value in ordered:
            shade = _SHADES(sizes.index(size) / (len(sizes) - 1) if len(sizes) > 1 else 0.5)
            axes.plot([value], [row], marker="o", markersize=4.2, color=shade, zorder=3)
    axes.set_xscale("log")
    axes.set_xlim(*limits)
    axes.set_ylim(len(panel.rows) - 0.4, -0.6)
    axes.set_yticks(range(len(panel.rows)), panel.rows, fontsize=7.5)
    axes.tick_params(axis="x", labelsize=7.5)
    axes.tick_params(axis="y", length=0)
    if limits[1] < _SHORT_AXIS * limits[0]:
        axes.xaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
    axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: _share(value) if of_limit else time_tick(value)))
    axes.xaxis.set_minor_formatter(NullFormatter())
    if of_limit:
        axes.axvline(1.0, color=GREY, linewidth=1.2, zorder=1)
    axes.set_title(panel.title, fontsize=9, pad=4)
    axes.set_title(panel.size, fontsize=7.5, fontweight="normal", color=GREY, loc="right", pad=4)


def _share(value: float) -> str:
    return f"{100 * value:g} %"


def time_tick(seconds: float) -> str:
    unit = next((unit for unit in ("s", "ms", "us") if seconds >= SECONDS[unit]), "ns")
    return f"{seconds / SECONDS[unit]:g} {unit}" if seconds > 0 else "0"


def _columns(panels: Sequence[Panel]) -> list[list[Panel]]:
    """In order, cut where both columns are about equally high."""
    total = sum(panel.inches for panel in panels)
    cut = min(range(len(panels) + 1), key=lambda i: abs(total - 2 * sum(panel.inches for panel in panels[:i])))
    return [list(column) for column in (panels[:cut], panels[cut:]) if column]


def benchmark_figure(programs: Mapping[str, Results]) -> Drawing:
    """A panel for the results of each program."""
    everything = [result for results in programs.values() for result in results if not result.get("error_occurred")]
    of_limit = any("share_of_limit" in result for result in everything)
    key = "share_of_limit" if of_limit else "seconds"
    timed = {
        program: [
            {**result, "seconds": wall_seconds(result)}
            for result in results
            if not result.get("error_occurred")
        ]
        for program, results in programs.items()
    }
    panels = [panel for program, results in timed.items() if (panel := panel_of(program, results, key)).rows]
    values = [value for panel in panels for points in panel.rows.values() for value in points.values()] or [1.0]
    # Even around a single value, this margin holds two ticks.
    limits = min(values) / 2.3, 2.3 * max([*values, 1.0] if of_limit else values)
    columns = _columns(panels) or [[]]
    height = _TOP_INCHES + max((sum(panel.inches for panel in column) for column in columns), default=1.0)
    width = len(columns) * _COLUMN_INCHES
    drawing = plt.figure(figsize=(width, height))
    for number, column in enumerate(columns):
        top = height - _TOP_INCHES
        left = number * _COLUMN_INCHES + _LABEL_INCHES
        for panel in column:
            body = _ROW_INCHES * len(panel.rows)
            place = (left, top - 0.3 - body, _COLUMN_INCHES - _LABEL_INCHES - _GAP_INCHES, body)
            axes = drawing.add_axes((place[0] / width, place[1] / height, place[2] / width, place[3] / height))
            _draw(axes, panel, limits, of_limit)
            top -= panel.inches
    what = "Share of the limit that this machine sets" if of_limit else "Time of an iteration"
    drawing.text(0.01, 1 - 0.15 / height, what, fontsize=11, fontweight="bold", va="top")
    sizes = "from the smallest size, light, to the largest, dark"
    drawing.text(0.01, 1 - 0.36 / height, sizes, fontsize=8, color=GREY, va="top")
    return drawing
