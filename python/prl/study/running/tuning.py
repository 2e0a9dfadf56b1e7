"""Searches the learning rate of each cell that has `tuning_seeds`, for `prl reproduce --tune-learning-rates`.

The search starts with two neighbouring RATES, and moves outwards until the best rate has a worse one on each side.
It needs the group's `target_return`, and uses the seeds from FIRST_SEED on, so the study's replicates must have others.
The best rates are printed for the user to copy into the study's file, and FILE_NAME gets every trial.
"""

from __future__ import annotations

import csv
import io
from collections.abc import Mapping, Sequence
from dataclasses import replace

from prl.own_files import check_own
from prl.study.costs.calibration import StepCosts
from prl.study.planning.configuration import Configuration
from prl.study.planning.runs import Run, Stage
from prl.study.planning.study import Study
from prl.study.planning.task import Task
from prl.study.quantities import QUANTITIES
from prl.study.running.execution import Execution
from prl.study.running.freshness import read_run_record, write_whole
from prl.study.running.progress import Progress

FILE_NAME = "learning_rates.csv"
RATES = (1e-5, 3e-5, 1e-4, 3e-4, 1e-3, 3e-3, 1e-2, 3e-2, 1e-1)
FIRST_SEED = 501
_FIRST_RATES = (1e-3, 3e-3)
_IN_A_ROW = 5  # evaluations, as for --stop-at-return
_COLUMNS = ("configuration", "learning_rate", "best", "seeds", "missed", "steps_by_seed", "commit")


def best_rate(steps: Mapping[float, Sequence[float]]) -> float:
    """The learning rate whose seeds need the fewest steps together. The lower rate wins a tie."""
    return min(sorted(steps), key=lambda rate: sum(steps[rate]))


def rates_to_try(steps: Mapping[float, Sequence[float]]) -> list[float]:
    """The untried neighbours of the best rates. While all seeds miss, all rates tie, so the search widens."""
    if not steps:
        return list(_FIRST_RATES)
    fewest = sum(steps[best_rate(steps)])
    neighbours: set[float] = set()
    for index, rate in enumerate(RATES):
        if rate in steps and sum(steps[rate]) == fewest:
            neighbours.update(RATES[max(0, index - 1) : index + 2])
    return sorted(neighbours - steps.keys())


class _Search:
    """The learning-rate search of one cell. A seed that misses the target counts with all its steps."""

    def __init__(self, task: Task, study: Study, cell: Configuration):
        self.task = task
        self.study = study
        self.cell = cell
        self.steps: dict[float, list[float]] = {}
        self.missed: dict[float, int] = {}
        if cell.target_return is None or not cell.option("evaluate-every") or cell.option("seed"):
            raise ValueError(f"{cell.name}: tuning_seeds needs target_return and evaluations, and no option 'seed'")
        amounts = study.amounts_of(task.profile)
        first = cell.first_seed if cell.fixed_seeds else cell.first_seed + amounts["seed_offset"]
        if FIRST_SEED - cell.count(amounts, task.build.physical_cores) < first < FIRST_SEED + cell.tuning_seeds:
            raise ValueError(f"{cell.name}: tuning uses the seeds from {FIRST_SEED}, so give another first_seed")

    def runs(self, rate: float) -> list[Run]:
        options = dict(self.cell.options) | {"learning-rate": str(rate)}
        name = f"{self.cell.name}-at-{rate}"
        trial = replace(self.cell, name=name, options=tuple(options.items()), first_seed=FIRST_SEED, fixed_seeds=True)
        amounts = self.study.amounts_of(self.task.profile)
        replicates = range(1, trial.tuning_seeds + 1)
        return [self.study.run(trial, amounts, replicate, self.task.build, StepCosts()) for replicate in replicates]

    def read(self, rate: float, execution: Execution) -> None:
        records = [read_run_record(execution.records / run.record) for run in self.runs(rate)]
        goal = (self.cell.target_return, _IN_A_ROW)
        self.steps[rate] = [QUANTITIES["restricted_steps_to_target"](record, *goal) for record in records]
        self.missed[rate] = sum(not QUANTITIES["holds_target"](record, *goal) for record in records)

    def winner(self) -> float | None:
        best = best_rate(self.steps)
        return best if self.missed[best] < self.cell.tuning_seeds else None


def _searches(task: Task) -> list[_Search]:
    searches = []
    for study in task.studies:
        for stage in filter(task.chosen, study.stages(task.profile, task.build, StepCosts())):
            planned = {run.cell.name for run in stage.runs}
            cells = [cell for cell in study.cells_on(task.build) if cell.name in planned and cell.tuning_seeds]
            searches += [_Search(task, study, cell) for cell in cells]
    if not searches:
        raise ValueError("--tune-learning-rates: none of the chosen groups has the key tuning_seeds")
    return searches


def _run(runs: list[Run], execution: Execution) -> None:
    due = {run.record: ("tuning", run.estimate_seconds) for run in runs if execution.due(run)}
    progress = Progress(due)
    try:
        execution.run_stages([Stage("tuning", execution.build.usable_cores, tuple(runs))], set(due), progress)
    finally:
        progress.close()
    for cell, reason in execution.failed_cells.items():
        raise ValueError(f"{cell} failed: {reason}")


def _table(searches: list[_Search], commit: str) -> str:
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(_COLUMNS)
    for search in searches:
        seeds = f"{FIRST_SEED}-{FIRST_SEED + search.cell.tuning_seeds - 1}"
        for rate, steps in sorted(search.steps.items()):
            best = "yes" if rate == search.winner() else "no"
            by_seed = " ".join(f"{count:.0f}" for count in steps)
            writer.writerow((search.cell.name, rate, best, seeds, search.missed[rate], by_seed, commit))
    return text.getvalue()


def tune_learning_rates(task: Task) -> None:
    """Prints the best rates and writes FILE_NAME. A later call reuses finished runs. Raises ValueError."""
    check_own(task.output / FILE_NAME, task.records / "plan.tar.xz", *task.output.glob("tuning/*.json"))
    searches = _searches(task)
    execution = Execution(task.build, task.output / "tuning", trusts_estimates=False)
    execution.prepare()
    while trials := [(search, rate) for search in searches for rate in rates_to_try(search.steps)]:
        _run([run for search, rate in trials for run in search.runs(rate)], execution)
        for search, rate in trials:
            search.read(rate, execution)
    write_whole(task.output / FILE_NAME, _table(searches, task.build.build["commit"]))
    for search in searches:
        found = f"learning-rate = {search.winner()}" if search.winner() else "no seed holds the target at any rate"
        print(f"{search.cell.name}: {found}; the study has {search.cell.option('learning-rate', 'none')}")
    print(f"wrote {task.output / FILE_NAME}")
