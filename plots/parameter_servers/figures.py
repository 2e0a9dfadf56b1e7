"""Figures of parameter servers: the error over updates and over seconds, by form and by step size."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray

from prl.report.records import Record
from plots.render.blocks import Figure
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import BLACK, LAVENDER, LIME, SALMON, SAND, SLATE, TURQUOISE
from plots.parameter_servers.quantities import changes_of
from plots.tabular.runs import Tabular, steps_taken

Across = Callable[[Record], NDArray[np.float64]]
# A panel's title, the label and the values of its x axis, and by cell the label and the colour of a line.
_Panel = tuple[str, str, Across, dict[str, tuple[str, str]]]

_LOOKS_SHOWN = 120
_AXES = {"xscale": "log", "yscale": "log", "ylabel": "error, % of the largest |Q*|"}
_FORMS = {
    "servers-serial": ("single learner", BLACK),
    "servers-average-2": ("synchronous: averaged", SLATE),
    "servers-merge-2": ("asynchronous: merged, rate 1/2", SALMON),
    "servers-whole-2": ("asynchronous: merged, rate 1", SAND),
    "servers-stale-2": ("asynchronous: merged, rate 1/2, kept stale", TURQUOISE),
    "servers-gradients-2": ("gradients sent, no barrier", LAVENDER),
    "servers-shared-2": ("shared table", LIME),
}
# Document D2's three, by the section that has them.
_SYNCHRONOUS_FORMS = {
    "forms-experience": ("experience (3.1)", LIME),
    "forms-average": ("parameters (4.1)", SLATE),
    "forms-gradients": ("gradients (5.1)", LAVENDER),
}
STEP_SIZES = {
    "w06": ("1/n^0.6", SLATE),
    "w08": ("1/n^0.8", TURQUOISE),
    "w10": ("1/n", LIME),
    "lingering": ("1/n^0.4", LAVENDER),
    "constant": ("0.1", SAND),
    "vanishing": ("1/n^2", SALMON),
}


def _transitions(record: Record) -> NDArray[np.float64]:
    return np.array([point["steps"] for point in record["curve"]], dtype=np.float64)


def _changes(record: Record) -> NDArray[np.float64]:
    return _transitions(record) * changes_of(record) / steps_taken(record)


def _seconds(record: Record) -> NDArray[np.float64]:
    return np.array([point["seconds"] for point in record["curve"]], dtype=np.float64)


def _kilobytes(record: Record) -> NDArray[np.float64]:
    """Sent until then, of all that crosses between the workers and the server."""
    each = float(record["counts"]["server_bytes"]) / float(record["counts"]["environment_steps"])
    return _transitions(record) * each / 1e3


def _line(runs: list[Record], across: Across, label: str, colour: str) -> Line:
    """The median and the range of the seeds, at looks that all have and that a logarithmic axis can show."""
    count = min(len(run["curve"]) for run in runs)
    looks = np.unique(np.geomspace(1, count, _LOOKS_SHOWN).round().astype(int)) - 1
    errors = np.array([[run["curve"][i]["error"] / run["optimum"]["largest_value"] for i in looks] for run in runs])
    places = np.median([across(run)[looks] for run in runs], axis=0)
    lowest, median, highest = 100 * np.quantile(errors, [0, 0.5, 1], axis=0)
    return Line(label, colour, places, median, band=(lowest, highest))


def _figure(name: str, tabular: Tabular, setting: str, stated: list[_Panel]) -> Figure | None:
    """The error over time. A panel without runs is omitted."""
    panels = []
    for title, label, across, looks in stated:
        if lines := [_line(tabular.seeds(cell), across, *look) for cell, look in looks.items() if tabular.runs(cell)]:
            panels.append(Panel(lines, title=title, xlabel=label, **_AXES))
    caption = "The error of Q-learning on a random MDP with 64 state-action pairs. "
    caption += f"{setting}. A line is the median of the seeds, and its band is their range."
    return lines_figure(name, "", panels, caption, "The distance to Q*, on logarithmic axes.") if panels else None


def forms_figure(tabular: Tabular) -> Figure | None:
    panels = [
        ("", "changes of the server's table", _changes, _FORMS),
        ("", "transitions of all workers", _transitions, _FORMS),
        ("", "seconds at native cost", _seconds, _FORMS),
    ]
    return _figure("servers-forms", tabular, "Two workers synchronise after every update", panels)


def synchronous_forms_figure(tabular: Tabular) -> Figure | None:
    panels = [
        ("", "transitions of all workers", _transitions, _SYNCHRONOUS_FORMS),
        ("", "kilobytes between workers and server", _kilobytes, _SYNCHRONOUS_FORMS),
        ("", "seconds at native cost", _seconds, _SYNCHRONOUS_FORMS),
    ]
    return _figure("servers-synchronous-forms", tabular, "Two workers synchronise after every 16 updates", panels)


def sizes_figure(tabular: Tabular) -> Figure | None:
    panels = []
    for form, title in (("shared", "one shared table"), ("merge", "merged, rate 1/2"), ("average", "averaged")):
        lines = {f"limits-{form}-{size}": line for size, line in STEP_SIZES.items()}
        panels.append((title, "updates of all workers", _transitions, lines))
    setting = "Two workers; step sizes from 1/n^0.6 to 1/n meet the conditions for convergence"
    return _figure("servers-step-sizes", tabular, setting, panels)
