"""Selects what the quick profile runs.

The 'headline' is one whole training in several parallel modes. The 'grid' times the same modes on four tasks, and the
'curve' varies the number of workers. Further runs reproduce the tables of the source document on PPO.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from prl.study.planning.configuration import Configuration
from prl.study.planning.study import Study

QUICK = "quick"
# The study that reproduces the PPO document's tables, and the study that has the grid.
TABLES_STUDY = "ppo"
GRID_STUDY = "workers"
# The study and the group of the headline, which is one whole training in every exact mode.
STOPWATCH_STUDY = "stopwatch"
HEADLINE_GROUP = "cheetah"
# No run continues after this many seconds. The plan is sized to end sooner on two slow cores.
MEASURING_SECONDS = 380.0
_CURVE_SECONDS = 240.0  # the extra time on a machine that has enough cores for the scaling curve
_GPU_SECONDS = 180.0  # the extra time on a machine that can learn on a GPU
_FEWEST_CURVE_CORES = 4
_WORKERS_PER_TURN_ROUND = 16
CURVE_GROUP = "curve"
# The grid has the first of these counts on every machine, and the curve has those that fit the cores.
GRID_WORKERS = (2, 4, 8, 16, 32, 64)
_GRID_GROUPS = "grid_"
# Interpreters take longer to start than their turns last, so only these rows of the task in Python get all launches.
_PYTHON_TASK = f"{GRID_STUDY}.grid_python-"
_PYTHON_ROWS = ("serial", "control", "threads", "processes", "mpi", "learner-threads", "gpu-learner")
_LAUNCHES_OF_OTHER_PYTHON_ROWS = 2
# The PPO document's tables have steps that sleep on every machine, so that all results compare.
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
# A table shows steps that compute instead, if its largest row has a core for each worker. These are the cores needed.
_COMPUTING_CELLS = {
    **dict.fromkeys(("busy.serial", "busy.processes-4", "busy.mpi-4", "busy.mpi-8"), 8),
    **dict.fromkeys(("busy.mpi-2", "busy.mpi-16"), 16),
}
# The communication table needs the document's whole training iteration, which takes one process so many seconds.
_WHOLE_ROUND = {"steps": "{cost_steps}", "steps-per-round": "{cost_steps_per_round}"}
_WHOLE_ROUND_SECONDS = 8.4
# Runs with few workers sleep nearly all of the time, so they can use their baseline's short training iterations.
_SHORT_ROUNDS = ("wait.processes-4", "wait.mpi-2", "wait.mpi-4")
_SHORT_ROUND = {"steps": "{short_cost_steps}", "steps-per-round": "{short_cost_round}"}
_SHORT_SHARE = 0.25  # the duration of a shortened run, as a share of its usual one


def is_quick(plan: Mapping[str, Any]) -> bool:
    """Whether a plan is the built-in quick run, rather than a user's study that was run with that profile."""
    return plan.get("profile", {}).get("name") == QUICK and not plan.get("only_studies")


def measuring_seconds(cores: int, with_gpu: bool = False) -> float:
    seconds = MEASURING_SECONDS + (_CURVE_SECONDS if cores >= _FEWEST_CURVE_CORES else 0.0)
    return seconds + _GPU_SECONDS if with_gpu else seconds


def grid_workers(cores: int) -> int:
    """The most workers that fit the cores and can have equal shares of the environments and minibatches."""
    return max((count for count in GRID_WORKERS if count <= cores), default=GRID_WORKERS[0])


def is_in_grid(cell_name: str) -> bool:
    return cell_name.startswith(f"{GRID_STUDY}.{_GRID_GROUPS}")


def is_in_curve(cell_name: str) -> bool:
    return cell_name.startswith(f"{GRID_STUDY}.{CURVE_GROUP}-")


def _with_curve_counts(cell: Configuration, cores: int) -> Configuration:
    """Sets the worker counts to powers of two, and adds the core count if the mode can divide work unevenly."""
    counts = {count for count in GRID_WORKERS if count <= grid_workers(cores)}
    if not cell.option("agreement") and cell.option("schedule") != "async":
        counts.add(min(cores, GRID_WORKERS[-1]))
    return replace(cell, worker_counts=tuple(sorted(counts)))


def _with_longer_turns(cell: Configuration, cores: int) -> Configuration:
    """Adds iterations to each timed turn on a large machine, where waking the workers would take much of a turn."""
    factor = max(1, grid_workers(cores) // _WORKERS_PER_TURN_ROUND)
    options = dict(cell.options) | {"rounds": str(factor * int(cell.option("rounds")))}
    return replace(cell, options=tuple(options.items()), turn_rounds=factor * cell.turn_rounds)


def _with_quick_launches(cell: Configuration) -> Configuration:
    row = cell.name.removeprefix(_PYTHON_TASK).removesuffix("-{workers}")
    if cell.name.startswith(_PYTHON_TASK) and row not in _PYTHON_ROWS:
        return replace(cell, replicates=_LAUNCHES_OF_OTHER_PYTHON_ROWS)
    return cell


def _grid_and_curve(study: Study, cores: int) -> Study:
    cells = [_with_quick_launches(cell) for cell in study.cells if cell.group.startswith((_GRID_GROUPS, "large_"))]
    if cores >= _FEWEST_CURVE_CORES:
        curve = [_with_curve_counts(cell, cores) for cell in study.cells if is_in_curve(cell.name)]
        cells += [_with_longer_turns(cell, cores) for cell in curve]
    return replace(study, cells=tuple(cells))


def _shortened(cell: Configuration) -> Configuration:
    if cell.name not in _SHORT_ROUNDS:
        return cell
    options = dict(cell.options) | _SHORT_ROUND
    return replace(cell, options=tuple(options.items()), seconds=_SHORT_SHARE * cell.seconds)


def _with_whole_rounds(cell: Configuration) -> Configuration:
    options = dict(cell.options) | _WHOLE_ROUND
    return replace(cell, options=tuple(options.items()), seconds=cell.seconds + _WHOLE_ROUND_SECONDS / cell.workers)


def quick_studies(studies: Iterable[Study], workers: int) -> list[Study]:
    """The quick profile's studies on a machine that has a core for each of so many workers."""
    by_name = {study.name: study for study in studies}
    ppo = by_name[TABLES_STUDY]
    rows = tuple(_shortened(cell) for cell in ppo.cells if cell.name in _PPO_CELLS)
    computing = [name for name, cores in _COMPUTING_CELLS.items() if cores <= workers]
    rows += tuple(_with_whole_rounds(cell) for cell in ppo.cells if cell.name in computing)
    stopwatch = by_name[STOPWATCH_STUDY]
    headline_rows = tuple(cell for cell in stopwatch.cells if cell.group == HEADLINE_GROUP)
    return [
        replace(ppo, cells=rows),
        _grid_and_curve(by_name[GRID_STUDY], workers),
        replace(stopwatch, cells=headline_rows),
    ]


def studies_of_profile(studies: Iterable[Study], profile: str, cores: int) -> list[Study]:
    """The built-in studies, with only the configurations that belong in this profile's plan."""
    if profile == QUICK:
        return quick_studies(studies, cores)
    planned = []
    for study in studies:
        cells = [cell for cell in study.cells if not is_in_curve(cell.name)]
        if "grid_launches" not in study.amounts.get(profile, {}):
            cells = [cell for cell in cells if not is_in_grid(cell.name)]
        planned.append(replace(study, cells=tuple(cells)))
    return planned
