"""Figures of parameter servers: the error over updates and over seconds, by form and by step size."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.ticker import FuncFormatter, NullFormatter
from numpy.typing import NDArray

from plots.records import Record
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, ORANGE, PURPLE, SKY, VERMILION, label_ends, style, svg_bytes
from plots.studies.tabular.runs import Tabular

Across = Callable[[Record], NDArray[np.float64]]

_LOOKS_SHOWN = 120
_FORMS = (
    ("servers-serial", "single learner", BLACK),
    ("servers-average-2", "averaged", BLUE),
    ("servers-merge-2", "merged, rate 1/2", VERMILION),
    ("servers-whole-2", "merged, rate 1", ORANGE),
    ("servers-gradients-2", "gradients", PURPLE),
    ("servers-shared-2", "shared table", GREEN),
)
# Document D2's three, by the section that has them.
_SYNCHRONOUS_FORMS = (
    ("forms-experience", "experience (3.1)", GREEN),
    ("forms-average", "parameters (4.1)", BLUE),
    ("forms-gradients", "gradients (5.1)", PURPLE),
)
STEP_SIZES = {
    "w06": ("1/n^0.6", BLUE),
    "w08": ("1/n^0.8", SKY),
    "w10": ("1/n", GREEN),
    "lingering": ("1/n^0.4", PURPLE),
    "constant": ("0.1", ORANGE),
    "vanishing": ("1/n^2", VERMILION),
}


def _transitions(record: Record) -> NDArray[np.float64]:
    return np.array([point["steps"] for point in record["curve"]], dtype=np.float64)


def _changes(record: Record) -> NDArray[np.float64]:
    changes = record["counts"]["merges"] or record["counts"]["updates"]
    return _transitions(record) * float(changes) / float(record["counts"]["environment_steps"])


def _seconds(record: Record) -> NDArray[np.float64]:
    return np.array([point["seconds"] for point in record["curve"]], dtype=np.float64)


def _kilobytes(record: Record) -> NDArray[np.float64]:
    """Sent until then, of all that crosses between the workers and the server."""
    each = float(record["counts"]["server_bytes"]) / float(record["counts"]["environment_steps"])
    return _transitions(record) * each / 1e3


def _draw(axes: Axes, runs: list[Record], across: Across, colour: str) -> tuple[float, float]:
    """The median and the range of the seeds, at looks that all have and that a logarithmic axis can show. Returns where the line
    ends."""
    count = min(len(run["curve"]) for run in runs)
    looks = np.unique(np.geomspace(1, count, _LOOKS_SHOWN).round().astype(int)) - 1
    errors = np.array([[run["curve"][i]["error"] / run["optimum"]["largest_value"] for i in looks] for run in runs])
    places = np.median([across(run)[looks] for run in runs], axis=0)
    axes.fill_between(places, errors.min(axis=0), errors.max(axis=0), color=colour, linewidth=0, alpha=0.15)
    middle = np.median(errors, axis=0)
    axes.plot(places, middle, color=colour)
    return float(places[-1]), float(middle[-1])


def _finish(axes: Axes, title: str, label: str) -> None:
    axes.set_xscale("log")
    axes.set_yscale("log")
    axes.yaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{100 * value:g} %"))
    axes.yaxis.set_minor_formatter(NullFormatter())
    axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:,.0f}" if value >= 1 else f"{value:g}"))
    axes.set_title(title)
    axes.set_xlabel(label)


def _panels(
    name: str, tabular: Tabular, cells: tuple[tuple[str, str, str], ...], axes_of: tuple[tuple[Across, str, str], ...]
) -> bytes:
    """The error of each cell, a panel for each axis that it is shown over. Empty if there are no runs."""
    forms = [(list(tabular.runs(cell).values()), text, colour) for cell, text, colour in cells if tabular.runs(cell)]
    if not forms:
        return b""
    with style(name):
        drawing, panels = plt.subplots(1, 3, figsize=(12.2, 3.6), sharey=True, gridspec_kw={"wspace": 0.08})
        for axes, (across, title, label) in zip(panels, axes_of, strict=True):
            ends = [(*_draw(axes, runs, across, colour), text, colour) for runs, text, colour in forms]
            _finish(axes, title, label)
            if axes is panels[-1]:
                label_ends(axes, [(axes.get_xlim()[1], y, text, colour) for _, y, text, colour in ends], 0.075)
        panels[0].set_ylabel("||Q - Q*|| of the largest |Q*|")
        return svg_bytes(drawing)


def forms_figure(tabular: Tabular) -> Figure | None:
    axes_of = (
        (_changes, "over changes of the table", "updates or synchronisations"),
        (_transitions, "over transitions", "transitions of all workers"),
        (_seconds, "over seconds", "seconds"),
    )
    name = "servers-forms"
    svg = _panels(name, tabular, _FORMS, axes_of)
    if not svg:
        return None
    return Figure(
        name,
        svg,
        "The error on a random MDP with 64 state-action pairs, by synchronisation strategy. Two workers synchronise after every update. Lines are medians over seeds, and bands span all seeds.",
        "Three panels of the distance to Q* over changes of the table, transitions and seconds, a line for each form.",
    )


def synchronous_forms_figure(tabular: Tabular) -> Figure | None:
    axes_of = (
        (_transitions, "over transitions", "transitions of all workers"),
        (_kilobytes, "over what crosses", "kilobytes between workers and server"),
        (_seconds, "over seconds", "seconds"),
    )
    name = "servers-synchronous-forms"
    svg = _panels(name, tabular, _SYNCHRONOUS_FORMS, axes_of)
    if not svg:
        return None
    return Figure(
        name,
        svg,
        "The three forms that document D2 calls synchronous, 2 workers, 16 updates or transitions of each between meetings: "
        "what each needs to come near Q*. Lines are medians over seeds, and bands span their errors.",
        "Three panels of the distance to Q* over transitions, kilobytes and seconds, a line for each of the three forms.",
    )


def sizes_figure(tabular: Tabular) -> Figure | None:
    forms = (("shared", "one shared table"), ("merge", "merged, rate 1/2"), ("average", "averaged"))
    forms = [(form, title) for form, title in forms if any(tabular.runs(f"limits-{form}-{size}") for size in STEP_SIZES)]
    if not forms:
        return None
    name = "servers-step-sizes"
    with style(name):
        drawing, (panels,) = plt.subplots(1, len(forms), figsize=(3.8 * len(forms), 3.6), sharey=True, squeeze=False, gridspec_kw={"wspace": 0.3})
        for axes, (form, title) in zip(panels, forms, strict=True):
            ends = []
            for size, (text, colour) in STEP_SIZES.items():
                runs = list(tabular.runs(f"limits-{form}-{size}").values())
                if runs:
                    ends.append((*_draw(axes, runs, _transitions, colour), text, colour))
            _finish(axes, title, "updates of all workers")
            label_ends(axes, [(axes.get_xlim()[1], y, text, colour) for _, y, text, colour in ends], 0.075)
        panels[0].set_ylabel("||Q - Q*|| of the largest |Q*|")
        svg = svg_bytes(drawing)
    return Figure(
        name,
        svg,
        "Step sizes that fulfil the conditions (1/n^0.6 to 1/n) and break them (1/n^0.4, 0.1, 1/n^2), 2 workers.",
        "Panels of the distance to Q* over updates, a line for each step size: one shared table, merged and averaged tables.",
    )
