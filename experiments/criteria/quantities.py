"""The quantities and the physical bounds that a comparison can name.

A quantity is a function of a record, and a bound is one of the subject's record and the baseline's.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from operator import itemgetter

from prl.records import Record, held_from

Function = Callable[..., float]


def _final_return(record: Record) -> float:
    return float(record["final_evaluation"]["mean"])


def _steps_to_target(record: Record, target: float, in_a_row: int) -> float:
    return held_from(record, target, in_a_row, "steps")


def _restricted_steps_to_target(record: Record, target: float, in_a_row: int) -> float:
    """A seed that misses the target counts with all its steps, so that a mean exists."""
    return min(_steps_to_target(record, target, in_a_row), float(record["counts"]["environment_steps"]))


def _holds_target(record: Record, target: float, in_a_row: int) -> float:
    return float(math.isfinite(_steps_to_target(record, target, in_a_row)))


def _seconds_to_target(record: Record, target: float, in_a_row: int) -> float:
    return held_from(record, target, in_a_row, "seconds")


def _threads(record: Record) -> int:
    """How many threads can work at one time."""
    configuration = record["configuration"]
    workers = int(configuration["workers"] * configuration.get("threads_per_worker", 1))
    learners = int(configuration.get("learner_threads", 1))
    if configuration.get("agreement", "none") != "none":
        return workers * learners
    if configuration.get("schedule", "lock-step") != "lock-step":
        return workers + learners
    return max(workers, learners)


def _worker_bound(subject: Record, baseline: Record) -> float:
    """W threads do the same work at most W times as fast as one. Unless their steps block, each needs a core."""
    configuration = subject["configuration"]
    computes = configuration.get("step_cost", "").startswith(("none", "busy"))
    # A user's environment may wait for a simulator, which no record tells.
    if not computes or configuration.get("environment", "").startswith("py:"):
        return _threads(subject)
    return min(_threads(subject), int(subject["machine"]["usable_cores"]))


def _amdahl_bound(subject: Record, baseline: Record) -> float:
    """W / (1 + s (W - 1)) for W rollout workers, where the baseline learns for the share s of its time."""
    rounds = baseline["seconds"]["rounds"]
    share = sum(entry["learn"] for entry in rounds) / sum(entry["total"] for entry in rounds)
    workers = subject["configuration"]["workers"]
    return float(workers / (1 + share * (workers - 1)))


QUANTITIES: dict[str, Function] = {
    "steps_per_second": itemgetter("steps_per_second"),
    "updates_per_second": itemgetter("updates_per_second"),
    "wall_seconds": itemgetter("wall_seconds"),
    "final_return": _final_return,
    "steps_to_target": _steps_to_target,
    "restricted_steps_to_target": _restricted_steps_to_target,
    "holds_target": _holds_target,
    "seconds_to_target": _seconds_to_target,
}
BOUNDS: dict[str, Function] = {"workers": _worker_bound, "amdahl": _amdahl_bound}
