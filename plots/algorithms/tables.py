"""The tables of speedup, convergence and communication, with a row for each algorithm."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from prl.report.estimates.estimates import Estimates
from plots.pages.standard.table_data import data_table, estimate_fields
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table, figures_table
from plots.render.formats import NOTHING, hundredths_with_interval, number, percent, tenths, whole
from plots.render.text import literal
from plots.algorithms.trainings import MODE_HEADINGS, Training

_COMMUNICATION = ("step_bytes", "transfer_share", "waiting_share")


def _speedup_cell(training: Training, mode: str) -> str:
    speedup = training.estimate(mode, "run_speedup")
    return hundredths_with_interval(speedup) if speedup else NOTHING


def _speedup_data(table: Table, trainings: Sequence[Training], modes: list[str]) -> Table:
    """The CSV file has a plain number in each mode's column. The intervals and the value of --env come last."""
    rows = []
    for training, row in zip(trainings, table.rows, strict=True):
        figures = [getattr(cell, "figure", cell) for cell in row.cells]
        fields: dict[str, object] = dict(zip(table.columns, figures, strict=True))
        for mode in modes:
            for name, field in estimate_fields(MODE_HEADINGS[mode], training.estimate(mode, "run_speedup")).items():
                fields.setdefault(name, field)
        rows.append(fields | {"task": training.task.removeprefix("gym:"), "env": training.task})
    return data_table(rows)


def speedup_table(trainings: Sequence[Training], workers: str) -> Table:
    modes = [mode for mode in MODE_HEADINGS if mode != "gpu" or any(mode in training.rows for training in trainings)]
    rows = []
    for training in trainings:
        seconds = tenths(training.serial.estimates["run_seconds"].value)
        cells = [training.algorithm, literal(training.task), seconds, percent(training.collecting_share)]
        speedups = [_speedup_cell(training, mode) for mode in modes]
        rows.append(Row((*cells, *speedups, f"{training.serial.target:,g}")))
    headings = [MODE_HEADINGS[mode] for mode in modes]
    columns = ("algorithm", "task", "serial seconds", "time spent collecting", *headings, "target return")
    title = f"Speedup of a whole training over the serial run, with {workers}"
    table = figures_table("algorithms.speedup", title, columns, rows, texts=2)
    return replace(table, data=_speedup_data(table, trainings, modes)) if rows else table


def _fresh_cell(records: RecordSet, training: Training) -> str:
    """The final policy's return on new start states, from the untimed run that ended with the timed runs' weights."""
    runs = records.runs.get(f"algorithms.fresh-{training.serial.configuration['algorithm']}", {})
    for run in runs.values():
        if run["parameters_digest"] == training.serial.record["parameters_digest"]:
            played = run["final_evaluation"]
            return f"{number(played['mean'])} ± {number(played['standard_error'], 2)}"
    return NOTHING


def convergence_table(trainings: Sequence[Training], records: RecordSet) -> Table:
    rows = []
    for training in trainings:
        estimates = training.serial.estimates
        steps = estimates["run_steps"].value
        to_target = Estimates(records).of(f"{training.group.study}.serial_steps", training.serial.name)
        cells = (
            training.algorithm,
            training.target_source,
            min(training.digests) if len(training.digests) == 1 else "not the same",
            f"{training.serial.target:,g}",
            whole(to_target.value) if to_target and training.holds_target else "missed",
            whole(steps),
            whole(steps / estimates["run_seconds"].value),
            percent(estimates["evaluating_share"].value),
            str(training.serial.configuration["evaluation"]["episodes"]),
            _fresh_cell(records, training),
        )
        rows.append(Row(cells))
    figures = ("target", "steps to the target", "steps trained", "serial steps/s", "time spent evaluating")
    episodes = ("episodes of an evaluation", "return on fresh episodes")
    columns = ("algorithm", "target from", "digest of the weights", *figures, *episodes)
    title = "Convergence of the timed seed, in environment steps"
    return figures_table("algorithms.convergence", title, columns, rows, texts=3)


def _communication_cells(records: RecordSet, cell: str, directions: int = 1) -> list[str]:
    """`directions` is 2 for all-reduce, whose record counts only what a rank sends. It receives as much."""
    if not cell:
        return [NOTHING] * (1 + len(_COMMUNICATION))
    study = cell.partition(".")[0]
    step_bytes, *shares = (Estimates(records).of(f"{study}.{name}", cell) for name in _COMMUNICATION)
    cells = [str(records.plan["cells"][cell]["workers"])]
    cells.append(number(directions * step_bytes.value) if step_bytes else NOTHING)
    return cells + [percent(share.value) if share else NOTHING for share in shares]


def _all_reduce_cell(records: RecordSet, training: Training) -> str:
    """The algorithm's short timing with the most ranks, or '' if it has none."""
    prefix = f"algorithms.all_reduce-{training.serial.configuration['algorithm']}-"
    timed = [cell for cell in records.runs if cell.startswith(prefix)]
    return max(timed, key=lambda cell: int(cell.removeprefix(prefix)), default="")


def communication_table(trainings: Sequence[Training], records: RecordSet) -> Table:
    rows = []
    for training in trainings:
        of_rollouts = _communication_cells(records, training.rows["mpi"].name if "mpi" in training.rows else "")
        of_all_reduce = _communication_cells(records, _all_reduce_cell(records, training), directions=2)
        rows.append(Row((training.algorithm, *of_rollouts, *of_all_reduce)))
    figures = ("ranks", "bytes per step", "time in transfer", "time waiting")
    columns = ("algorithm", *(f"{way}: {figure}" for way in ("rollouts", "all-reduce") for figure in figures))
    title = "Communication with MPI: the bytes that the first rank sends and receives, and shares of its training time"
    return figures_table("algorithms.communication", title, columns, rows)
