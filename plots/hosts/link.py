"""Runs on two hosts: what crossing the link took, and what bytes over bandwidth and messages times delay say."""

from __future__ import annotations

from prl.report.records import Record
from prl.study.kinds import SECONDS, TIME_RATIO, TIME_SHARE, QuantityKind, measures
from prl.study.quantities import QUANTITIES

steps_per_second = QUANTITIES["steps_per_second"]
_CENTRAL, _SPLIT = ("weights", "trajectories"), ("gradients", "control")


def splits_gradients(record: Record) -> bool:
    return bool(record["configuration"]["agreement"] == "all-reduce")


def exchanges(record: Record) -> float:
    """What communication is counted by: rounds of a central learner, updates of split gradients."""
    return float(record["counts"]["updates"] if splits_gradients(record) else record["counts"]["rounds"])


@measures(SECONDS)
def communication_seconds(record: Record) -> float:
    """For an exchange. A central learner's is what collecting takes beyond the slowest rank's own; split gradients' is
    rank 0's transfer and waiting."""
    if splits_gradients(record):
        counts = [record["communication"][purpose] for purpose in _SPLIT]
        seconds = sum(count["transfer_seconds"] + count["waiting_seconds"] for count in counts)
    else:
        slowest = max(worker["collect"] for worker in record["seconds"]["workers"])
        seconds = record["seconds"]["collect"] - slowest
    return float(seconds) / exchanges(record)


@measures(QuantityKind("bytes or messages", "machine", more_is_better=False))
def crossing(record: Record, what: str) -> float:
    """Bytes or messages of an exchange that rank 0 waits for, one after another."""
    purposes = _SPLIT if splits_gradients(record) else _CENTRAL
    return float(sum(record["communication"][purpose][what] for purpose in purposes)) / exchanges(record)


@measures(SECONDS)
def model_seconds(record: Record) -> float:
    """bytes / bandwidth + messages x delay, of an exchange."""
    bits_per_second = record["link"]["bits_per_second"] or record["measured_link"]["bits_per_second"]
    delay_seconds = record["measured_link"]["one_way_seconds"]
    return 8 * crossing(record, "bytes") / float(bits_per_second) + crossing(record, "messages") * float(delay_seconds)


@measures(TIME_RATIO)
def measured_over_model(record: Record) -> float:
    return communication_seconds(record) / model_seconds(record)


@measures(TIME_SHARE)
def share_of_round(record: Record) -> float:
    return communication_seconds(record) * exchanges(record) / sum(entry["total"] for entry in record["seconds"]["rounds"])
