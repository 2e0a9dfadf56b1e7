"""The study's runs and estimates, by task and setting. A configuration's name is TASK-SETTING."""

from __future__ import annotations

import math
import re

from prl.study.kinds import SECONDS_TO_TARGET, QuantityKind, measures
from prl.study.planning.study import Study
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.estimates.pairing import Runs
from prl.report.records import Record, RecordSet
from plots.whole_training.quantities import steps_to_target, target_of
from prl.records import held_from

# The baseline setting of the sweeps over the batch size and the policy lag.
BASE = "batch-16"


def batch_of(record: Record) -> int:
    return int(record["configuration"]["steps_per_round"])


@measures(QuantityKind("rounds", "seed", more_is_better=False, from_returns=True))
def rounds_to_target(record: Record, in_a_row: int) -> float:
    return steps_to_target(record, in_a_row) / batch_of(record)


@measures(SECONDS_TO_TARGET)
def seconds_to_target(record: Record, in_a_row: int) -> float:
    return held_from(record, target_of(record), in_a_row, "seconds")


class Results:
    def __init__(self, study: Study, records: RecordSet):
        self.study = study
        self.records = records
        self.estimates = Estimates(records, f"{study.name}.")
        self.labels: dict[str, str] = study.experiment(f"{study.name}.workers").parameters["tasks"]

    def runs(self, task: str, setting: str) -> Runs:
        return self.records.runs.get(f"{self.study.name}.{task}-{setting}", {})

    def first_run(self, task: str, setting: str) -> Record:
        return next(iter(self.runs(task, setting).values()))

    def settings(self, task: str) -> list[str]:
        """The task's settings that have runs, in the order of the study's file."""
        names = (cell.name.removeprefix(f"{self.study.name}.{task}-") for cell in self.study.cells)
        return [name for name in names if self.runs(task, name)]

    def sweep(self, task: str, family: str) -> dict[int, str]:
        """Maps each number N to the setting FAMILY-N, such as lag-4, if that setting has runs."""
        matches = (re.fullmatch(rf"{family}-(\d+)", setting) for setting in self.settings(task))
        return {int(match[1]): match[0] for match in matches if match}

    def tasks_with(self, family: str) -> list[str]:
        return [task for task in self.labels if len(self.sweep(task, family)) > 1]

    def of(self, comparison: str, task: str, setting: str, baseline: str = "") -> Measured | None:
        if baseline:
            baseline = f"{task}-{baseline}"
        return self.estimates.of(f"{self.study.name}.{comparison}", f"{task}-{setting}", baseline)

    def curve(self, comparison: str, task: str, family: str) -> dict[int, Measured]:
        found = {size: self.of(comparison, task, setting) for size, setting in self.sweep(task, family).items()}
        return {size: estimate for size, estimate in found.items() if estimate}

    def ratios(self, setting: str, baseline: str) -> dict[str, Measured]:
        """The ratios of the steps to the target, by task."""
        found = {task: self.of("steps_ratio", task, setting, baseline) for task in self.labels}
        return {task: ratio for task, ratio in found.items() if ratio}

    def steps_by_seed(self, task: str, setting: str) -> list[float]:
        return [steps_to_target(run, self.records.method.in_a_row) for run in self.runs(task, setting).values()]

    def missed(self, task: str, setting: str) -> int:
        return sum(map(math.isinf, self.steps_by_seed(task, setting)))
