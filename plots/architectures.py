"""The quantities and the picture that compare architectures by their time to a target."""

from __future__ import annotations

from prl.records import Record
from prl.study import kinds
from prl.study.quantities import QUANTITIES


@kinds.measures(kinds.BYTES)
def step_bytes_of_all_workers(record: Record) -> float:
    """The bytes that all workers send for each environment step.

    Synchronous learners each count what they send, and the record has worker 0's count. Peers all send as much as it
    does, whereas a server receives as much as it sends. Any other record already has the traffic of all workers.
    """
    configuration = record["configuration"]
    senders = {"all-reduce": configuration["workers"], "gossip": configuration["workers"], "server": 2}
    factor = senders.get(configuration["agreement"], 1) if configuration["schedule"] == "lock-step" else 1
    return float(factor * QUANTITIES["step_bytes"](record))


@kinds.measures(kinds.WHOLE_RUN_SPEED)
def steps_per_second_to_target(record: Record, target: float, in_a_row: int) -> float:
    """A ratio of this speed is the speedup to the target times the ratio of the steps."""
    steps = QUANTITIES["restricted_steps_to_target"](record, target, in_a_row)
    return steps / QUANTITIES["restricted_seconds_from_launch"](record, target, in_a_row)
