"""The PPO document's four tables, with the figures of our reconstruction and of prl beside the reported ones."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from prl.report.estimates.measured import Measured
from prl.report.numbers import fixed, number, seeds, whole
from prl.report.results import StudyResults
from prl.report.tables import Cell, Row, Table
from prl.study.documents import load_documents

from ..common import steps_taken

# The kinds of steps, by the first part of a configuration's name.
STEPS = {"as_is": "real", "busy": "CPU-bound", "wait": "sleeping"}
# A reported speedup is within reach if Amdahl's law allows this share of it.
_NEAR_ENOUGH = 0.9
_SOURCES = ("reported", "reconstruction", "prl")


@dataclass(frozen=True)
class OutOfReach:
    """A row with real steps, whose reported speedup lies above Amdahl's limit for our reconstruction."""

    workers: int
    limit: float


def has_cores(study: StudyResults, cell: str) -> bool:
    """Whether the configuration ran, and had a core for each busy process."""
    if not study.runs(cell) or study.is_oversubscribed(cell):
        return False
    # The main process of a vector environment computes every action, so it needs a core too.
    is_vector = cell.startswith(("as_is.torch-parallel", "as_is.torch-ray-vector"))
    return not is_vector or study.definition(cell)["workers"] < study.records.usable_cores


def shown_regime(study: StudyResults, workers: int) -> str:
    """The most realistic kind of steps with which so many workers had a core each. Workers that sleep need none."""
    return next((regime for regime in STEPS if has_cores(study, f"{regime}.mpi-{workers}")), "wait")


def _cells(regime: str, reported: dict[str, Any]) -> tuple[str, str]:
    """The configurations of our reconstruction and of prl for a row of the document."""
    workers = reported["workers"]
    if workers == 1:
        return f"{regime}.torch-single", f"{regime}.serial"
    if reported.get("configuration", "").startswith("parallel"):
        return f"{regime}.torch-parallel-{workers}", f"{regime}.processes-{workers}"
    return f"{regime}.torch-ray-{workers}", f"{regime}.mpi-{workers}"


def _estimate(study: StudyResults, comparison: str, cell: str) -> Measured | None:
    return study.estimate(comparison, cell) if has_cores(study, cell) else None


def _real_speedup(study: StudyResults, reported: dict[str, Any]) -> Measured | None:
    return _estimate(study, "speedup", _cells("as_is", reported)[0])


def _is_out_of_reach(speedup: Measured, reported: dict[str, Any]) -> bool:
    return speedup.bound is not None and bool(max(speedup.bound, speedup.low) < _NEAR_ENOUGH * reported["speedup"])


def out_of_reach(study: StudyResults) -> list[OutOfReach]:
    found = []
    for reported in load_documents().rows("D4.scaling"):
        speedup = _real_speedup(study, reported)
        if speedup and speedup.bound and _is_out_of_reach(speedup, reported):
            found.append(OutOfReach(reported["workers"], speedup.bound))
    return found


def _comparable(study: StudyResults, regime: str, reported: dict[str, Any]) -> str | None:
    if reported["workers"] == 1:
        return None
    speedup = _real_speedup(study, reported) if regime == "as_is" else None
    return "yes" if speedup and not _is_out_of_reach(speedup, reported) else "no"


def _speed_row(study: StudyResults, regime: str, reported: dict[str, Any]) -> Row:
    cells = _cells(regime, reported)
    labels = [reported.get("configuration", "").partition(" (")[0], reported["workers"], STEPS[regime]]
    if not any(map(study.runs, cells)):
        return Row(labels, not_run=study.why_missing(cells[1]))
    speedups = [_estimate(study, "speedup", cell) for cell in cells]
    speeds = [whole(_estimate(study, "speed", cell), interval=False) for cell in cells]
    comparable = _comparable(study, regime, reported)
    return Row([*labels, fixed(reported["speedup"], 1), *speedups, reported["fps"], *speeds, comparable])


def speed_table(study: StudyResults, reported: str) -> Table:
    """All rows with one kind of steps. If those are emulated, the rows that also had cores for real steps follow."""
    theirs = load_documents().rows(reported)
    regime = shown_regime(study, theirs[-1]["workers"])
    rows = [_speed_row(study, regime, row) for row in theirs]
    for row in theirs[1:] if regime != "as_is" else ():
        if has_cores(study, _cells("as_is", row)[1]):
            rows.append(_speed_row(study, "as_is", row))
    figures = [f"{quantity}, {source}" for quantity in ("speedup", "steps/s") for source in _SOURCES]
    return Table("", ["configuration", "workers", "steps", *figures, "comparable"], rows).without_empty_columns()


def initialisation(study: StudyResults) -> dict[str, str]:
    """The first of the study's initialisations that has learning curves."""
    choices: list[dict[str, str]] = study.parameters["initialisations"]
    return next((choice for choice in choices if study.runs(f"{choice['cells']}-n4")), choices[0])


def steps_to_target(study: StudyResults, cell: str) -> Measured | None:
    """The median steps, with the length of the runs in place of an infinite value."""
    steps = study.estimate("steps_to_target", cell)
    return replace(steps, limit=min(study.values(cell, steps_taken))) if steps else None


def convergence_table(study: StudyResults) -> Table:
    """Every mode learns bitwise the same from equally many environments, so serial runs stand for all of them."""
    rows = []
    for reported in load_documents().rows("D4.convergence"):
        cell = f"{initialisation(study)['cells']}-n{reported['workers']}"
        cells: list[Cell] = [reported["configuration"], reported["workers"]]
        if reason := study.why_missing(cell):
            rows.append(Row(cells, not_run=reason))
            continue
        steps = steps_to_target(study, cell)
        cells += [reported["steps_to_minus_200"], whole(steps), seeds(study.estimate("holds_target", cell))]
        cells += [fixed(reported["final_mean_reward"], 1), study.estimate("final_return", cell)]
        rows.append(Row(cells))
    columns = ["configuration", "workers", "steps, reported", "steps, prl", "seeds that got there"]
    return Table("", [*columns, "final return, reported", "final return, prl"], rows)


def has_deliveries(study: StudyResults) -> bool:
    """Whether both programs timed their transfers until delivery, which ranks on several hosts cannot."""
    workers = study.parameters["communication_workers"]
    cells = filter(study.runs, _cells(shown_regime(study, workers), {"workers": workers}))
    return all(study.estimate("transfer_delivery_seconds", cell) for cell in cells)


def communication_table(study: StudyResults) -> Table:
    workers = study.parameters["communication_workers"]
    regime = shown_regime(study, workers)
    clock = "_delivery" if has_deliveries(study) else ""
    weights, trajectories = load_documents().rows("D4.communication")
    together = {key: weights[key] + trajectories[key] for key in ("mean_ms", "share_of_total")}
    # The last two rows are other ways in which Ray can send the data, so prl has no figure for them.
    transfers = [
        ("weights", "weights", weights, "torch-ray"),
        ("trajectories", "trajectories", trajectories, "torch-ray"),
        ("together", "transfer", together, "torch-ray"),
        ("alternative: weights by ray.put", "weights", weights, "torch-ray-put"),
        ("alternative: trajectories as lists", "trajectories", trajectories, "torch-ray-lists"),
    ]
    rows = []
    for label, comparison, reported, program in transfers:
        cells = [f"{regime}.{program}-{workers}", f"{regime}.mpi-{workers}" if program == "torch-ray" else ""]
        if any(map(study.runs, cells)):
            times = [number(_estimate(study, f"{comparison}{clock}_seconds", cell), 2, 1000) for cell in cells]
            shares = [
                number(_estimate(study, f"{comparison}{clock}_share", cell), 2, 100, interval=False) for cell in cells
            ]
            milliseconds, share = fixed(reported["mean_ms"], 1), fixed(reported["share_of_total"], 1, 100)
            rows.append(Row([label, STEPS[regime], milliseconds, *times, share, *shares]))
    figures = [f"{quantity}, {source}" for quantity in ("ms", "% of a round") for source in _SOURCES]
    return Table("", ["transfer", "steps", *figures], rows).without_empty_columns()
