"""The grid of the quick profile: the speedup of every parallel mode on every task, as a table and a figure."""

from __future__ import annotations

from dataclasses import dataclass

from matplotlib import pyplot as plt
from matplotlib.axes import Axes

from plots.comparing.estimates import Estimates
from plots.comparing.measured import Measured
from plots.records import RecordSet
from plots.render.blocks import Figure, Row, Table
from plots.render.drawing import BLACK, GREY, SKY, VERMILION, style, svg_bytes
from plots.render.formats import NOTHING, whole
from plots.render.text import literal
from plots.standard.table_data import data_table, estimate_fields
from plots.subjects import with_interval

_MODES = {
    "threads": "rollout threads",
    "processes": "rollout processes",
    "mpi": "rollout MPI ranks",
    "threads-all-reduce": "all-reduce, threads",
    "processes-all-reduce": "all-reduce, processes",
    "mpi-all-reduce": "all-reduce, MPI ranks",
    "learner-threads": "a learner thread for each network",
    "pipelined": "pipelined threads",
    "asynchronous": "asynchronous threads",
}
_OVERSUBSCRIBED = " (oversubscribed)"


@dataclass(frozen=True)
class Grid:
    """The tasks and modes that have at least one speedup."""

    workers: int
    serial_speeds: dict[str, Measured]  # by task
    speedups: dict[str, dict[str, Measured]]  # by mode, and then by task

    def label(self, mode: str) -> str:
        if any(speedup.oversubscribed for speedup in self.speedups[mode].values()):
            return _MODES[mode] + _OVERSUBSCRIBED
        return _MODES[mode]


def grid_of(records: RecordSet) -> Grid | None:
    """None if no speedup was measured."""
    estimates = Estimates(records)
    cells = [cell for cell in records.plan["cells"].values() if cell["study"] == "workers"]
    tasks = {cell["group"]: cell["title"] for cell in sorted(cells, key=lambda cell: cell["title"])}
    workers = max((cell["workers"] for cell in cells), default=0)
    serial_speeds = {}
    speedups: dict[str, dict[str, Measured]] = {}
    for mode in _MODES:
        for group, task in tasks.items():
            speedup = estimates.of("workers.speedup", f"workers.{group}-{mode}-{workers}")
            serial = estimates.of("workers.throughput", f"workers.{group}-serial")
            if speedup and serial:
                speedups.setdefault(mode, {})[task] = speedup
                serial_speeds[task] = serial
    return Grid(workers, serial_speeds, speedups) if speedups else None


def grid_table(grid: Grid, name: str, title: str) -> Table:
    tasks = list(grid.serial_speeds)
    rows = [Row(("serial, in steps/s", *(whole(speed.value) for speed in grid.serial_speeds.values())))]
    data = []
    for mode, by_task in grid.speedups.items():
        cells = [with_interval(by_task[task]) if task in by_task else NOTHING for task in tasks]
        rows.append(Row((grid.label(mode), *cells)))
        for task, speedup in by_task.items():
            fields: dict[str, object] = {"task": task, "mode": _MODES[mode], "workers": grid.workers}
            fields["oversubscribed"] = speedup.oversubscribed
            fields |= estimate_fields("speedup", speedup)
            fields |= estimate_fields("serial_throughput", grid.serial_speeds[task])
            data.append(fields)
    figures = frozenset(range(1, len(tasks) + 1))
    columns = ("parallel mode", *map(literal, tasks))
    return Table(name, title, columns, tuple(rows), figures, figures, data_table(data))


def _draw_task(axes: Axes, task: str, grid: Grid, reference: Grid | None) -> None:
    for place, (mode, by_task) in enumerate(grid.speedups.items()):
        if speedup := by_task.get(task):
            axes.barh(place, speedup.value, color=GREY if speedup.faults else SKY)
            axes.plot([speedup.low, speedup.high], [place, place], "|-", color=BLACK, linewidth=1.2)
        if reference and (theirs := reference.speedups.get(mode, {}).get(task)):
            label = f"the reference machine, with {reference.workers} workers"
            axes.plot(theirs.value, place, "D", color=VERMILION, markersize=4, label=label)
    axes.axvline(1, color=BLACK, linewidth=1, linestyle=":")
    axes.set_title(task.replace(", ", ",\n", 1), fontsize=9.5)
    axes.grid(axis="y", visible=False)
    axes.tick_params(length=0)


def _legend(grid: Grid) -> str:
    speedups = [speedup for by_task in grid.speedups.values() for speedup in by_task.values()]
    text = "rough intervals" if any(speedup.caveat and not speedup.faults for speedup in speedups) else "95 % intervals"
    return f"{text}; grey bars failed a check" if any(speedup.faults for speedup in speedups) else text


def grid_figure(grid: Grid, reference: Grid | None) -> Figure:
    tasks = list(grid.serial_speeds)
    with style("grid"):
        size = (2.6 + 1.9 * len(tasks), 1.3 + 0.3 * len(grid.speedups))
        drawing, panels = plt.subplots(
            1, len(tasks), sharex=True, sharey=True, squeeze=False, figsize=size, layout="constrained"
        )
        for axes, task in zip(panels[0], tasks, strict=True):
            _draw_task(axes, task, grid, reference)
        first = panels[0, 0]
        first.set_yticks(range(len(grid.speedups)), list(map(grid.label, grid.speedups)))
        first.invert_yaxis()
        quantity = f"speedup with {grid.workers} workers over the serial run, at native cost, with {_legend(grid)}"
        drawing.supxlabel(quantity, fontsize=10)
        marks, labels = first.get_legend_handles_labels()
        if marks:
            drawing.legend(marks[:1], labels[:1], loc="outside upper right", fontsize=9)
        caption = "A bar that passes the dotted line is faster than the serial run."
        return Figure("grid", svg_bytes(drawing), caption, "Speedups by task and parallel mode")
