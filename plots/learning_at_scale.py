"""What more environments, larger batches and stale policies do to learning. A configuration is named TASK-SETTING."""

from __future__ import annotations

import math

from prl.records import Record, held_from
from prl.study.kinds import SECONDS_TO_TARGET, STEPS_TO_TARGET, QuantityKind, measures


def _target(record: Record) -> float:
    """The target return, which a record has only in its command."""
    words = record["command"].split()
    return float(words[words.index("--stop-at-return") + 1])


@measures(STEPS_TO_TARGET)
def steps_to_target(record: Record, in_a_row: int) -> float:
    return held_from(record, _target(record), in_a_row, "steps")


@measures(QuantityKind("rounds", "seed", more_is_better=False, from_returns=True))
def rounds_to_target(record: Record, in_a_row: int) -> float:
    return steps_to_target(record, in_a_row) / int(record["configuration"]["steps_per_round"])


@measures(SECONDS_TO_TARGET)
def seconds_to_target(record: Record, in_a_row: int) -> float:
    return held_from(record, _target(record), in_a_row, "seconds")


@measures(SECONDS_TO_TARGET)
def wall_seconds_to_target(record: Record, in_a_row: int) -> float:
    """The seconds from the launch to the first of the evaluations that hold the target.

    A record has only the total time of its evaluations, so each later evaluation is subtracted with their mean.
    """
    steps = steps_to_target(record, in_a_row)
    if math.isinf(steps):
        return math.inf
    later_training = record["curve"][-1]["seconds"] - seconds_to_target(record, in_a_row)
    evaluated = [point["steps"] for point in record["curve"] if point.get("evaluation_return") is not None]
    later_evaluating = record["seconds"]["evaluate"] * sum(taken > steps for taken in evaluated) / len(evaluated)
    return float(record["wall_seconds"] - later_training - later_evaluating)
