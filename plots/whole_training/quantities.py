"""What the study of whole trainings reads from one run's record."""

from __future__ import annotations

import math

from prl.records import held_from
from prl.report.records import Record
from prl.study.kinds import SECONDS, SECONDS_TO_TARGET, STEPS, STEPS_TO_TARGET, TIME_SHARE, WHOLE_RUN_SPEED, measures

# The evaluations in a row after which --stop-at-return ends a run.
_IN_A_ROW = 5


def target_of(record: Record) -> float:
    """The target return, which a record has only in its command."""
    words = record["command"].split()
    return float(words[words.index("--stop-at-return") + 1])


@measures(STEPS_TO_TARGET)
def steps_to_target(record: Record, in_a_row: int = _IN_A_ROW) -> float:
    """The steps up to the first of the evaluations that end the run."""
    return held_from(record, target_of(record), in_a_row, "steps")


def holds_target(record: Record) -> bool:
    return math.isfinite(steps_to_target(record))


@measures(SECONDS_TO_TARGET)
def training_seconds_to_target(record: Record) -> float:
    """The seconds of collecting and learning up to the first of the evaluations that end the run."""
    return held_from(record, target_of(record), _IN_A_ROW, "seconds")


def _training_seconds_at(record: Record, point: Record) -> float:
    """Returns the training seconds at a point of the curve. A missing time is estimated from the run's mean speed."""
    return float(point.get("seconds", point["steps"] / record["steps_per_second"]))


def wall_seconds_until(record: Record, steps: float) -> float:
    """The seconds from the launch until the run had taken these steps and evaluated them.

    A record has only the total time of its evaluations, so each later evaluation is subtracted with their mean.
    """
    curve = record["curve"]
    reached = next(point for point in curve if point["steps"] >= steps)
    later_training = _training_seconds_at(record, curve[-1]) - _training_seconds_at(record, reached)
    evaluated = [point["steps"] for point in curve if point.get("evaluation_return") is not None]
    later_evaluations = sum(taken > steps for taken in evaluated)
    later_evaluating = record["seconds"]["evaluate"] * later_evaluations / max(1, len(evaluated))
    return float(record["wall_seconds"] - later_training - later_evaluating)


@measures(SECONDS_TO_TARGET)
def wall_seconds_to_target(record: Record) -> float:
    """The seconds from the launch to the first of the five evaluations; infinite for a run that misses its target."""
    return wall_seconds_until(record, steps_to_target(record)) if holds_target(record) else math.inf


@measures(SECONDS_TO_TARGET)
def wall_seconds_to_exit(record: Record) -> float:
    """The seconds from launch to exit; infinite for a run that misses its target."""
    return float(record["wall_seconds"]) if holds_target(record) else math.inf


@measures(STEPS)
def steps_taken(record: Record) -> float:
    """All steps, with those of the warm-up, which trains like any other round."""
    return float(record["curve"][-1]["steps"])


@measures(WHOLE_RUN_SPEED)
def steps_per_wall_second(record: Record) -> float:
    return steps_taken(record) / float(record["wall_seconds"])


@measures(TIME_SHARE)
def evaluation_share(record: Record) -> float:
    return float(record["seconds"]["evaluate"] / record["wall_seconds"])


@measures(SECONDS)
def start_up_seconds(record: Record) -> float:
    """Launch and exit, and the time by which the warm-up exceeds steady rounds: it may wait for Python interpreters."""
    seconds = record["seconds"]
    launch_and_exit = record["wall_seconds"] - seconds["total"]
    training = seconds["total"] - seconds["evaluate"]
    steady_training = steps_taken(record) / record["steps_per_second"]
    return float(launch_and_exit + max(0.0, training - steady_training))
