"""What the study of real workloads reads from one run's record."""

from __future__ import annotations

import math

from plots.records import Record

LAST_EPISODES = 100
_MICROSECONDS = {"us": 1.0, "ms": 1e3, "s": 1e6}


def round_milliseconds(phase: str, record: Record) -> float:
    return float(1e3 * record["seconds"][phase] / record["counts"]["rounds"])


def step_cost_microseconds(record: Record) -> float:
    time = record["configuration"]["step_cost"].partition(":")[2] or "0s"
    digits = time.rstrip("ums")
    return float(digits) * _MICROSECONDS[time.removeprefix(digits)]


def predicted_speedup(record: Record) -> float:
    """Of a record of experiments/programs/stand_in.py."""
    return float(record["steps_per_second"] / record["serial_steps_per_second"])


def last_training_return(record: Record) -> float:
    """The mean over the episodes of the last rounds, as many rounds as make LAST_EPISODES."""
    total, episodes = 0.0, 0
    for point in reversed(record["curve"]):
        if point["training_episodes"] and episodes < LAST_EPISODES:
            total += point["training_return"] * point["training_episodes"]
            episodes += point["training_episodes"]
    return total / episodes if episodes else math.nan
