"""The summary of the grid of parallel modes and tasks, and its tables of convergence and communication."""

from __future__ import annotations

import math
from collections.abc import Iterable
from statistics import median

from prl.study.quantities import QUANTITIES
from prl.report.estimates.measured import Measured
from prl.report.estimates.to_target import stored_steps
from plots.pages.grid import NOT_RUN, Grid
from plots.pages.standard.notes import listed
from prl.report.records import Record, RecordSet
from plots.render.blocks import Answer, Row, Table, figures_table
from plots.render.formats import NOTHING, censored, percent, whole
from plots.render.text import literal
from prl.modes import BY_NETWORK, FIVE_MODES, MODES

_DIVIDE_LEARNING = [row.name for row in MODES if row.form.all_reduces or row.form == BY_NETWORK]
# What the table says of a run that ends with the same parameters as one of these serial rows.
_SAME_AS = {
    "serial": "bitwise as in the serial run",
    "serial-shards": "bitwise as in a serial run that halves each minibatch",
}
_DIFFERENT = "different from the serial run's"


def _runs(records: RecordSet, cell: str) -> list[Record]:
    return list(records.runs.get(cell, {}).values())


def _outcome(records: RecordSet, speedup: Measured, run: Record) -> str:
    """Says which serial run has this run's final parameters, if any. All runs of a task have the same seed."""
    if "parameters_digest" not in run:
        return "not recorded"
    for row, outcome in _SAME_AS.items():
        serial_runs = _runs(records, speedup.baseline.removesuffix("serial") + row)
        if any(serial.get("parameters_digest") == run["parameters_digest"] for serial in serial_runs):
            return outcome
    return _DIFFERENT


def _outcomes(grid: Grid, records: RecordSet, mode: str) -> list[str]:
    speedups = grid.speedups.get(mode, {}).values()
    return [_outcome(records, speedup, run) for speedup in speedups for run in _runs(records, speedup.subject)]


def convergence_table(grid: Grid, records: RecordSet) -> Table:
    """Groups the modes by whether they learn what the serial run does. A mode whose runs disagree has several rows."""
    modes_of_runs: dict[str, list[str]] = {}
    for mode in grid.modes:
        for outcome in _outcomes(grid, records, mode) or [NOT_RUN]:
            modes_of_runs.setdefault(outcome, []).append(grid.name(mode))
    rows = []
    for outcome, modes in modes_of_runs.items():
        runs = NOTHING if outcome == NOT_RUN else whole(len(modes))
        rows.append(Row(("; ".join(dict.fromkeys(modes)), outcome, runs), measured=outcome != NOT_RUN))
    title = "Convergence: whether a mode learns the same as the serial run"
    return Table("final_parameters", title, ("modes", "final parameters", "runs"), tuple(rows), frozenset({2}))


def _stored_steps_cell(records: RecordSet, cell: str) -> str:
    stored = stored_steps(records, cell)
    if not stored.get("steps"):
        return NOTHING
    steps = median(count or math.inf for count in stored["steps"])
    return f"{censored(steps, stored['most_steps'])} ({len(stored['steps'])})"


def steps_tables(grid: Grid, records: RecordSet) -> list[Table]:
    """The steps to each task's target, if the plan stores any. The timed runs are too short to reach it."""
    serial_cells = [serial.subject for serial in grid.serial_speeds.values()]
    targets = [stored_steps(records, cell).get("target") for cell in serial_cells]
    if all(target is None for target in targets):
        return []
    rows = [Row(("target return", *(NOTHING if target is None else f"{target:g}" for target in targets)))]
    rows.append(Row(("serial", *(_stored_steps_cell(records, cell) for cell in serial_cells))))
    for mode, by_task in grid.speedups.items():
        cells = [by_task[task].subject if task in by_task else "" for task in grid.serial_speeds]
        if set(_outcomes(grid, records, mode)) != {_SAME_AS["serial"]}:
            rows.append(Row((grid.name(mode), *(_stored_steps_cell(records, cell) for cell in cells))))
    title = "Median steps to a target in stored trainings, which this run did not repeat; in parentheses the seeds"
    return [figures_table("stored_steps", title, ("mode", *map(literal, grid.serial_speeds)), rows)]


def _runs_with_traffic(records: RecordSet, speedup: Measured) -> list[Record]:
    return [run for run in _runs(records, speedup.subject) if "communication" in run]


def _traffic(records: RecordSet, speedup: Measured | None) -> str:
    runs = _runs_with_traffic(records, speedup) if speedup else []
    if not runs:
        return NOTHING
    size = median(map(QUANTITIES["step_bytes"], runs))
    return f"{percent(median(map(QUANTITIES['transfer_share'], runs)))} ({whole(size)})"


def communication_table(grid: Grid, records: RecordSet, modes: Iterable[str]) -> Table:
    tasks = list(grid.serial_speeds)
    rows = []
    for mode in modes:
        by_task = grid.speedups.get(mode)
        cells = [_traffic(records, by_task.get(task)) if by_task else NOT_RUN for task in tasks]
        rows.append(Row((grid.name(mode), *cells), measured=bool(by_task)))
    title = "Communication: the median share of the time in transfers, and in parentheses the bytes per step"
    return figures_table("transfers", title, ("mode", *map(literal, tasks)), rows)


def largest_transfer_sentence(grid: Grid, records: RecordSet) -> str:
    """Names the mode and task with the largest share of time in transfers, or is '' if no run recorded any."""
    shares = []
    for mode, by_task in grid.speedups.items():
        for task, speedup in by_task.items():
            if runs := _runs_with_traffic(records, speedup):
                shares.append((median(map(QUANTITIES["transfer_share"], runs)), mode, task))
    if not shares:
        return ""
    share, mode, task = max(shares)
    return f"In other runs, communication reaches {percent(share)} with {grid.name(mode)} ({literal(task)})."


def _span(grid: Grid, modes: Iterable[str]) -> str:
    """The lowest and the highest speedup of these modes, each with its mode and task, or '' if all failed a check."""
    ranked = []
    for mode in modes:
        for task, speedup in grid.speedups.get(mode, {}).items():
            if not speedup.faults:
                ranked.append((speedup.value, f"{grid.name(mode)} on {literal(task)}"))
    ranked.sort()
    ends = dict.fromkeys(f"{value:.2f} ({row})" for value, row in ranked[:1] + ranked[-1:])
    return " to ".join(ends)


def short_answer(grid: Grid, records: RecordSet) -> Answer:
    basic = [mode for mode in grid.speedups if mode in FIVE_MODES]
    sentences = []
    if span := _span(grid, basic):
        names = listed([grid.name(mode) for mode in basic])
        sentences.append(f"{names[0].upper()}{names[1:]} with {grid.workers} workers had speedups of {span}.")
    if span := _span(grid, _DIVIDE_LEARNING):
        sentences.append(f"The variants that also divide the learning had speedups of {span}.")
    if same := [mode for mode in grid.speedups if set(_outcomes(grid, records, mode)) == {_SAME_AS["serial"]}]:
        sentences.append(f"With {listed(list(map(grid.name, same)))}, prl learned bitwise what the serial run learned.")
    return Answer(tuple(sentences))
