"""What the quick profile runs: the rows behind the PPO report's tables, and the grid of the study `workers`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from experiments.planning.study import Study, StudyCell

QUICK = "quick"
# The study of the PPO report's tables, and that of the grid.
TABLES_STUDY = "ppo"
GRID_STUDY = "workers"
# No run continues after this many seconds. A slow machine then gets fewer pairs of timings.
MEASURING_SECONDS = 330.0
# All-reduce must divide the presets' minibatches of 64 evenly among the workers.
GRID_WORKERS = (2, 4, 8, 16, 32, 64)
_GRID_GROUPS = "grid_"
# The tables have emulated steps on every machine, so that they can be compared with the report's and the reference's.
_PPO_CELLS = (
    "wait.serial",
    "wait.processes-4",
    "wait.mpi-2",
    "wait.mpi-4",
    "wait.mpi-8",
    "wait.mpi-16",
    "learning.document-n1",
    "learning.document-n4",
)


def is_quick(plan: Mapping[str, Any]) -> bool:
    """Whether a plan is that of the quick profile. A user's own study may also name that profile for its amounts."""
    return plan.get("profile", {}).get("name") == QUICK and not plan.get("only_studies")


def grid_workers(cores: int) -> int:
    """The grid's worker count. It has only one, so that it takes no longer on a larger machine."""
    return max((count for count in GRID_WORKERS if count <= cores), default=GRID_WORKERS[0])


def _is_in_grid(cell: StudyCell) -> bool:
    return cell.name.startswith(f"{GRID_STUDY}.{_GRID_GROUPS}")


def _grid(study: Study, workers: int) -> Study:
    cells = tuple(replace(cell, worker_counts=(workers,)) for cell in study.cells if _is_in_grid(cell))
    amounts = dict(study.amounts[QUICK])
    amounts["grid_envs"] = max(amounts["grid_envs"], workers)
    return replace(study, cells=cells, amounts=study.amounts | {QUICK: amounts})


def quick_studies(studies: Iterable[Study], workers: int) -> list[Study]:
    by_name = {study.name: study for study in studies}
    ppo = by_name[TABLES_STUDY]
    rows = tuple(cell for cell in ppo.cells if cell.name in _PPO_CELLS)
    return [replace(ppo, cells=rows, headline=False), _grid(by_name[GRID_STUDY], workers)]


def studies_of_profile(studies: Iterable[Study], profile: str, cores: int) -> list[Study]:
    """The built-in studies, with only the configurations that belong in this profile's plan."""
    if profile == QUICK:
        return quick_studies(studies, grid_workers(cores))
    return [replace(study, cells=tuple(cell for cell in study.cells if not _is_in_grid(cell))) for study in studies]
