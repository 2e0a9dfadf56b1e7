"""What the study of whole trainings reads from one run's record."""

from __future__ import annotations

import math

from plots.records import Record
from prl.records import held_from

# The evaluations in a row after which --stop-at-return ends a run.
_IN_A_ROW = 5


def target_of(record: Record) -> float:
    """The target return, which a record has only in its command."""
    words = record["command"].split()
    return float(words[words.index("--stop-at-return") + 1])


def steps_to_target(record: Record, in_a_row: int = _IN_A_ROW) -> float:
    """The steps up to the first of the evaluations that end the run."""
    return held_from(record, target_of(record), in_a_row, "steps")


def holds_target(record: Record) -> bool:
    return math.isfinite(steps_to_target(record))


def wall_seconds_to_target(record: Record) -> float:
    """The seconds from launch to exit; infinite for a run that never held its target."""
    return float(record["wall_seconds"]) if holds_target(record) else math.inf


def steps_taken(record: Record) -> float:
    """All steps, with those of the warm-up, which trains like any other round."""
    return float(record["curve"][-1]["steps"])


def steps_per_wall_second(record: Record) -> float:
    return steps_taken(record) / float(record["wall_seconds"])


def evaluation_share(record: Record) -> float:
    return float(record["seconds"]["evaluate"] / record["wall_seconds"])


def start_up_seconds(record: Record) -> float:
    """Launch and exit, and the time by which the warm-up exceeds steady rounds: it may wait for Python interpreters."""
    seconds = record["seconds"]
    launch_and_exit = record["wall_seconds"] - seconds["total"]
    training = seconds["total"] - seconds["evaluate"]
    steady_training = steps_taken(record) / record["steps_per_second"]
    return float(launch_and_exit + max(0.0, training - steady_training))
