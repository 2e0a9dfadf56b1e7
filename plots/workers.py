"""The rows and the derived estimates of the study `workers`. Its rows depend on the machine, so the plan gives them."""

from __future__ import annotations

from collections.abc import Iterator

from prl.records import Record
from prl.report.estimates.measured import Measured
from prl.report.estimates.to_target import ranking_of
from prl.report.results import StudyResults
from prl.study.planning.table import Values

from .grid import grid_of
from .grid_losses import amdahl_limit, collection_share


def _mode_label(cell: Record) -> str:
    place: str = cell["collect"].replace("mpi", "MPI")
    if cell.get("only_with_gpu"):
        return f"{place}, GPU learner"
    return place if cell["agreement"] == "none" else f"all-reduce {place}"


def _mode_rows(study: StudyResults, group: str) -> Iterator[Values]:
    prefix = f"{study.name}.{group}-"
    cells = {name.removeprefix(prefix): study.definition(name) for name in study.cells if name.startswith(prefix)}
    for name in sorted(cells, key=lambda name: (cells[name]["workers"], "all-reduce" in name, name)):
        yield {"cell": f"{group}-{name}", "name": name, "group": group, "mode": _mode_label(cells[name])}


def sweep_rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    for group, environment in parameters["environments"].items():
        for row in _mode_rows(study, group):
            yield {**row, "environment": environment}


def network_rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    return _mode_rows(study, "transformer")


def large_network_rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    """Only the plan of a machine with a GPU has these rows."""
    cells = [study.definition(name) for name in study.cells if name.startswith(f"{study.name}.large_")]
    for cell in sorted(cells, key=lambda cell: (cell["title"], not cell["name"].endswith("-serial"), cell["name"])):
        name = cell["name"].partition(".")[2]
        mode = f"GPU learner, {cell['workers']} threads" if "device" in cell["options"] else name.partition("-")[2]
        yield {"cell": name, "group": cell["group"], "training": cell["title"], "mode": mode}


def derived(study: StudyResults) -> Iterator[Measured]:
    """For each task of the grid: Amdahl's limit, and the speedups to its target that the stored steps predict."""
    grid = grid_of(study)
    if grid is None:
        return
    for group in grid.groups.values():
        yield collection_share(grid, group)
        yield amdahl_limit(grid, group)
        speedups = [point.speedup for point in grid.points if point.group == group]
        for row in ranking_of(study.records, speedups[0].baseline, speedups).rows.values():
            if row.factor:
                yield row.factor
                yield row.to_target
