"""The study's runs and estimates, by task and setting. A configuration's name is TASK-SETTING."""

from __future__ import annotations

from prl.records import held_from
from prl.report.records import Record
from prl.study.kinds import SECONDS_TO_TARGET, QuantityKind, measures

from ..whole_training.quantities import steps_to_target, target_of


def batch_of(record: Record) -> int:
    return int(record["configuration"]["steps_per_round"])


@measures(QuantityKind("rounds", "seed", more_is_better=False, from_returns=True))
def rounds_to_target(record: Record, in_a_row: int) -> float:
    return steps_to_target(record, in_a_row) / batch_of(record)


@measures(SECONDS_TO_TARGET)
def seconds_to_target(record: Record, in_a_row: int) -> float:
    return held_from(record, target_of(record), in_a_row, "seconds")
