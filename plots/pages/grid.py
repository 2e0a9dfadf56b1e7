"""The grid of the quick profile: the speedups of the same parallel modes on every task, as tables and figures."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import cycle
from statistics import median

from prl.study.quantities import SAME_WORK, updates_per_step
from prl.study.run_traits import Runs, differ_in_length
from prl.study.planning.quick import GRID_STUDY, is_in_grid
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import PHONE_INCHES, WIDE_INCHES, for_both_widths, open_canvas
from prl.report.figures.drawing import BLACK, GREY, LAVENDER, LIME, PINE, SALMON, SAND, TURQUOISE, legend_label
from prl.report.figures.stacked_bars import label_rows
from plots.pages.standard.table_data import data_table, estimate_fields
from prl.report.records import RecordSet
from plots.render.blocks import Figure, Paragraph, Row, Table
from plots.render.formats import NOTHING, inline_cell, whole, with_interval
from plots.render.text import literal
from prl.modes import FIVE_MODES, MODES, label_in_csv, label_in_curve_csv

GPU = "gpu-learner"
NOT_RUN = "not run"
# The five modes without the serial one. They stand before their variants.
BASIC_MODES = {row.name: row.label for row in MODES if row.name in FIVE_MODES} | {GPU: FIVE_MODES["gpu"]}
_MODES = BASIC_MODES | {row.name: row.label for row in MODES}
_SERIAL_ROWS = {"control": "control: the serial run again", "serial-shards": "serial, each minibatch in two shards"}


def csv_label(label: str) -> str:
    """Programs select the rows of CSV files by the labels of earlier releases, so the files keep them."""
    name, *mark = label.partition(" (oversubscribed)")
    released = "rollout threads, GPU learner" if name == _MODES[GPU] else label_in_csv(name)
    return "".join([released, *mark])


def with_curve_csv_labels(table: Table) -> Table:
    """The table of the scaling curve or of the caveats, with the released labels of modes in its CSV file."""
    rows = []
    for row in table.rows:
        label, *others = row.cells
        rows.append(Row((csv_label(label_in_curve_csv(str(label))), *others)))
    return replace(table, data=replace(table, rows=tuple(rows)))


@dataclass(frozen=True)
class Grid:
    """The tasks and modes that have at least one speedup."""

    workers: int
    serial_speeds: dict[str, Measured]  # by task
    speedups: dict[str, dict[str, Measured]]  # by mode, and then by task

    @property
    def modes(self) -> list[str]:
        """The basic modes, whether or not they ran, and then the variants that ran."""
        return [mode for mode in _MODES if mode in BASIC_MODES or mode in self.speedups]

    def name(self, mode: str) -> str:
        return _MODES[mode]

    def is_oversubscribed(self, mode: str) -> bool:
        return any(speedup.oversubscribed for speedup in self.speedups.get(mode, {}).values())

    def label(self, mode: str) -> str:
        return f"{_MODES[mode]} (oversubscribed)" if self.is_oversubscribed(mode) else _MODES[mode]


def grid_of(records: RecordSet) -> Grid | None:
    """Collects the speedups by mode and task. Returns None if no speedup was measured."""
    estimates = Estimates(records, f"{GRID_STUDY}.")
    cells = [cell for name, cell in records.plan["cells"].items() if is_in_grid(name)]
    tasks = {cell["group"]: cell["title"] for cell in sorted(cells, key=lambda cell: cell["title"])}
    workers = max((cell["workers"] for cell in cells), default=0)
    serial_speeds = {}
    speedups: dict[str, dict[str, Measured]] = {}
    for mode in _MODES:
        for group, task in tasks.items():
            speedup = estimates.of(f"{GRID_STUDY}.speedup", f"{group}-{mode}-{workers}")
            serial = estimates.of(f"{GRID_STUDY}.throughput", f"{group}-serial")
            if speedup and serial:
                speedups.setdefault(mode, {})[task] = speedup
                serial_speeds[task] = serial
    return Grid(workers, serial_speeds, speedups) if speedups else None


def serial_rows(grid: Grid, records: RecordSet, name: str) -> dict[str, Measured]:
    """Returns the speedup on each task of the serial variant `name`, such as the control."""
    speedups = {}
    for task, serial in grid.serial_speeds.items():
        if speedup := Estimates(records).of(f"{GRID_STUDY}.speedup", serial.subject.removesuffix("serial") + name):
            speedups[task] = speedup
    return speedups


def controls_table(grid: Grid, records: RecordSet) -> list[Table]:
    rows = []
    for name, label in _SERIAL_ROWS.items():
        if speedups := serial_rows(grid, records, name):
            rows.append(Row((label, *(inline_cell(speedups.get(task)) for task in grid.serial_speeds))))
    columns = ("run", *map(literal, grid.serial_speeds))
    figures = frozenset(range(1, len(columns)))
    title = "Speedup of other serial runs over the serial run"
    return [Table("controls", title, columns, tuple(rows), figures, figures)] if rows else []


def _timed_other_rounds(mode: str, runs: Runs, serial_runs: Runs) -> bool:
    # A round of asynchronous PPO has a batch for each worker, so the same rounds have more steps.
    if mode == "asynchronous":
        round_counts = {run["counts"]["rounds"] for run in (*runs.values(), *serial_runs.values())}
        if len(round_counts) == 1:
            return False
    return differ_in_length(runs, serial_runs)


def grid_caveats(grid: Grid, records: RecordSet) -> list[Table]:
    """A table of the speedups that the cores cannot explain or whose runs did other work, if there are any."""
    rows = []
    for mode, by_task in grid.speedups.items():
        for task, speedup in by_task.items():
            if speedup.bound is not None and speedup.value > speedup.bound:
                rows.append(Row((_MODES[mode], literal(task), "It is more than the cores can give.")))
            updates = [median(map(updates_per_step, records.runs[cell].values())) for cell in speedup.cells]
            if max(updates) > SAME_WORK * min(updates):
                rows.append(Row((_MODES[mode], literal(task), "Its updates per step differ from the serial run's.")))
            if _timed_other_rounds(mode, *(records.runs[cell] for cell in speedup.cells)):
                rows.append(Row((_MODES[mode], literal(task), "It timed other rounds than the serial run.")))
    table = Table("caveats", "Speedups to distrust", ("parallel mode", "task", "reason"), tuple(rows))
    return [with_curve_csv_labels(table)] if rows else []


def unlike_rounds(machines: Sequence[RecordSet]) -> list[Paragraph]:
    """Returns a warning if the machines timed a task with different numbers of steps in a round."""
    lengths: dict[str, set[int]] = {}
    for records in machines:
        for cell in (name for name in records.runs if is_in_grid(name) and name.endswith("-serial")):
            of_task = lengths.setdefault(records.plan["cells"][cell]["title"], set())
            of_task.update(run["configuration"]["steps_per_round"] for run in records.runs[cell].values())
    tasks = "; ".join(literal(task) for task, of_task in lengths.items() if len(of_task) > 1)
    return [Paragraph(f"**The machines had rounds of different lengths** on these tasks: {tasks}.")] if tasks else []


def grid_table(grid: Grid, name: str, title: str, with_serial: bool = True) -> Table:
    """Returns the table of speedups by mode and task. `with_serial` adds a row with the serial run's steps/s."""
    tasks = list(grid.serial_speeds)
    serial = Row(("serial, median steps/s", *(whole(speed.value) for speed in grid.serial_speeds.values())))
    rows = [serial] if with_serial else []
    data = []
    for mode, by_task in grid.speedups.items():
        cells = [with_interval(by_task[task]) if task in by_task else NOTHING for task in tasks]
        rows.append(Row((grid.label(mode), *cells)))
        for task, speedup in by_task.items():
            fields: dict[str, object] = {"task": task, "mode": csv_label(_MODES[mode]), "workers": grid.workers}
            fields["oversubscribed"] = speedup.oversubscribed
            fields |= estimate_fields("speedup", speedup)
            fields |= estimate_fields("serial_throughput", grid.serial_speeds[task])
            data.append(fields)
    figures = frozenset(range(1, len(tasks) + 1))
    columns = ("parallel mode", *map(literal, tasks))
    return Table(name, title, columns, tuple(rows), figures, figures, data_table(data))


def _caption(speedups: Sequence[Measured]) -> str:
    text = "Speedup over the serial run on the same machine, with 95 % intervals"
    if any(math.isnan(speedup.low) or speedup.confidence < 0.95 for speedup in speedups):
        text += ", or rough ones where the table says so"
    return (
        f"{text}. A mark beyond the dotted line is faster than the serial run. Intervals end at the axis. "
        "Hollow marks had more busy threads than cores, and grey ones failed a check."
    )


def grids_figure(name: str, grids: dict[str, Grid]) -> Figure:
    """The grids of several machines, by their names: a panel for each task, with a dot for each mode and machine."""
    return for_both_widths(partial(_draw_grids, name, grids))


def _draw_grids(name: str, grids: dict[str, Grid], wide: bool) -> Figure:
    modes = [mode for mode in _MODES if any(mode in grid.speedups for grid in grids.values())]
    tasks = sorted({task for grid in grids.values() for task in grid.serial_speeds})
    speedups = [speedup for grid in grids.values() for row in grid.speedups.values() for speedup in row.values()]
    # Slate is left out, because it resembles the grey of a failed check.
    looks = zip(cycle((PINE, SALMON, TURQUOISE, LAVENDER, SAND, LIME)), cycle("os^DvPX"))
    rows, columns = (1, len(tasks)) if wide else (len(tasks), 1)
    inches = (WIDE_INCHES if wide else PHONE_INCHES, 1.5 + rows * (0.7 + 0.07 * (len(grids) + 1.5) * len(modes)))
    with open_canvas(name, inches, nrows=rows, ncols=columns, sharey="row") as canvas:
        panels = dict(zip(tasks, canvas.panels, strict=True))
        for task, axes in panels.items():
            axes.axvline(1, color=BLACK, linewidth=1, linestyle=":")
            axes.set_title(task, fontsize=9.5, loc="right")
            # The estimates set the scale, because the interval of two or three pairs can be a hundred times as wide.
            axes.set(xlim=(0, 1.25 * max([1.0, *(speedup.value for speedup in speedups)])))
            axes.set_xlabel("speedup, without added delays")
            label_rows(axes, [_MODES[mode] for mode in modes])
        for index, ((machine, grid), (colour, marker)) in enumerate(zip(grids.items(), looks, strict=False)):
            axes.plot([], [], marker, color=colour, label=legend_label(f"{machine}, {grid.workers} workers"))
            shift = 0.8 * ((index + 0.5) / len(grids) - 0.5)
            for mode, by_task in grid.speedups.items():
                place = modes.index(mode) + shift
                for task, speedup in by_task.items():
                    edge = GREY if speedup.faults else colour
                    fill = "white" if speedup.oversubscribed else edge
                    panels[task].plot([speedup.low, speedup.high], [place, place], color=edge, linewidth=1)
                    panels[task].plot(speedup.value, place, marker, color=edge, markerfacecolor=fill, markersize=4)
        canvas.legend(columns)
        return canvas.figure(_caption(speedups), "Speedups by task, parallel mode and machine")
