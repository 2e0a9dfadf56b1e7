"""What the study of real workloads reads from one run's record."""

from __future__ import annotations

from functools import partial

from prl.report.records import Record
from prl.study.kinds import MICROSECONDS, MILLISECONDS, TIME_RATIO, measures
from prl.study.quantities import last_training_return as last_training_return

from ..reinforce.runs import step_cost_seconds


def round_milliseconds(phase: str, record: Record) -> float:
    return float(1e3 * record["seconds"][phase] / record["counts"]["rounds"])


collect_milliseconds = measures(MILLISECONDS)(partial(round_milliseconds, "collect"))
learn_milliseconds = measures(MILLISECONDS)(partial(round_milliseconds, "learn"))


@measures(MICROSECONDS)
def step_cost_microseconds(record: Record) -> float:
    return 1e6 * step_cost_seconds(record)


@measures(TIME_RATIO)
def predicted_speedup(record: Record) -> float:
    """The speedup in a record of experiments/programs/stand_in.py."""
    return float(record["steps_per_second"] / record["serial_steps_per_second"])
