"""The table of measured speedups by parallel mode and task (the grid), and the notes on its limits."""

from __future__ import annotations

from dataclasses import replace
from statistics import geometric_mean

from prl.report.estimates.measured import Measured
from plots.pages.grid import GPU, NOT_RUN, Grid, serial_rows
from plots.pages.standard.notes import listed
from plots.pages.standard.table_data import data_table
from prl.report.records import Record, RecordSet
from plots.render.blocks import Block, Details, Heading, Paragraph, Row, Table, figures_table
from plots.render.formats import NOTHING, hundredths_with_interval, whole, with_interval
from plots.render.text import literal
from prl.modes import BY_NETWORK, MODES

_STALE_MODES = {row.name for row in MODES if row.form.overlaps}


def _configuration(records: RecordSet, cell: str) -> Record:
    return dict(next(iter(records.runs[cell].values()))["configuration"])


def _label(grid: Grid, mode: str) -> str:
    applies = {"stale": mode in _STALE_MODES, "oversubscribed": grid.is_oversubscribed(mode)}
    marks = ", ".join(mark for mark in applies if applies[mark])
    return f"{grid.name(mode)} ({marks})" if marks else grid.name(mode)


def _mean_speed(records: RecordSet, cell: str) -> float:
    """The mean steps/s. It is geometric, like a speedup."""
    return geometric_mean(run["steps_per_second"] for run in records.runs[cell].values())


def _cell(speedup: Measured | None, has_intervals: bool) -> str:
    if speedup is None:
        return NOTHING
    if speedup.faults:
        return "failed a check"
    return hundredths_with_interval(speedup) if has_intervals else f"{speedup.value:.2f}"


def _highest(grid: Grid, task: str) -> str:
    """The mode with the task's highest speedup, or '' if none is faster than the serial run."""
    values = {"": 1.0}
    for mode, by_task in grid.speedups.items():
        if task in by_task and not by_task[task].faults:
            values[mode] = by_task[task].value
    return max(values, key=values.__getitem__)


def _table(grid: Grid, records: RecordSet, has_intervals: bool) -> Table:
    serial_speeds = {task: _mean_speed(records, serial.subject) for task, serial in grid.serial_speeds.items()}
    rows = [Row(("serial", *(f"{whole(speed)} steps/s" for speed in serial_speeds.values())))]
    data: list[dict[str, object]] = [
        {"task": task, "mode": "serial", "steps_per_second": speed} for task, speed in serial_speeds.items()
    ]
    for mode in grid.modes:
        by_task = grid.speedups.get(mode, {})
        cells = [_cell(by_task.get(task), has_intervals) if by_task else NOT_RUN for task in serial_speeds]
        for column, task in enumerate(serial_speeds):
            if has_intervals and mode == _highest(grid, task):
                cells[column] = "**{}**{}{}".format(*cells[column].partition(" "))
        rows.append(Row((_label(grid, mode), *cells), measured=bool(by_task)))
        for task, speedup in by_task.items():
            if not speedup.faults:
                # A mode's own mean would include the machine's drift, if the serial run has more launches.
                data.append({"task": task, "mode": mode, "steps_per_second": serial_speeds[task] * speedup.value})
    title = f"Speedup of {grid.workers} workers over the serial run's steps/s, without start-up or evaluations"
    if has_intervals:
        title += ". Each task's highest is bold, even where intervals overlap"
    table = figures_table("steps_per_second", title, ("mode", *map(literal, serial_speeds)), rows)
    return replace(table, with_intervals=table.numeric, data=data_table(data))


def _precision(grid: Grid, records: RecordSet) -> str:
    pairs = min(speedup.n for by_task in grid.speedups.values() for speedup in by_task.values())
    text = f"Each figure rests on {pairs} or more launches. Serial speeds are geometric means."
    if controls := serial_rows(grid, records, "control").values():
        furthest = max(controls, key=lambda control: abs(control.value - 1))
        text += f" As a control, each serial run raced itself. The ratio furthest from 1 was {with_interval(furthest)}."
    return text


def _limits(grid: Grid, records: RecordSet) -> str:
    serial_runs = [_configuration(records, speed.subject) for speed in grid.serial_speeds.values()]
    settings = [configuration["hyperparameters"] for configuration in serial_runs]
    sizes = sorted({setting.get("minibatch") or setting["batch"] for setting in settings})
    text = (
        f"These speedups hold for {grid.workers} workers, small networks and minibatches of "
        f"{listed(list(map(str, sizes)), 'or')}. Larger minibatches favour all-reduce."
    )
    if BY_NETWORK.workers in grid.speedups:
        text += (
            f" Learner threads (`--workers 2 {BY_NETWORK.options}`) are two in these rows, so they at most "
            "halve the learning time. `--workers auto` can use more."
        )
    return text


def _has_smaller_batches(records: RecordSet, speedup: Measured) -> bool:
    """Whether an asynchronous learner took less than the serial run's batch, as it does in older records."""
    row = _configuration(records, speedup.subject)
    serial = _configuration(records, speedup.baseline)
    has_replay = "learning_starts" in row["hyperparameters"]
    return bool(not has_replay and row["steps_per_round"] < row["workers"] * serial["steps_per_round"])


def _marks(grid: Grid, records: RecordSet) -> list[Block]:
    sentences = []
    if any(map(grid.is_oversubscribed, grid.speedups)):
        sentences.append("An oversubscribed mode has more busy threads than there are cores.")
    if _STALE_MODES & grid.speedups.keys():
        sentences.append("In a stale mode, the workers act with older weights, so a training may need more steps.")
    if GPU in grid.speedups:
        sentences.append("In the GPU's row, threads collect on the CPU and the learner is on the GPU.")
    if any(_has_smaller_batches(records, speedup) for speedup in grid.speedups.get("asynchronous", {}).values()):
        sentences.append("In these older records, asynchronous PPO had smaller batches and partly untimed pauses.")
    return [Paragraph(" ".join(sentences))] if sentences else []


def speed_blocks(grid: Grid, records: RecordSet, has_intervals: bool = True) -> list[Block]:
    return [
        Heading(2, "Speedup"),
        _table(grid, records, has_intervals),
        *_marks(grid, records),
        Details("Limits and precision", (Paragraph(_limits(grid, records)), Paragraph(_precision(grid, records)))),
    ]
