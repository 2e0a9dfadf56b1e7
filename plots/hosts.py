"""What a link between two hosts costs, and what bytes / bandwidth + messages x delay predicts."""

from __future__ import annotations

import numpy as np

from prl.records import Record
from prl.report.results import StudyResults
from prl.study.kinds import SECONDS, TIME_RATIO, TIME_SHARE, QuantityKind, measures
from prl.study.planning.table import Values

from .communication import GIGABIT, exchange_model_seconds, median_cost


def _is_all_reduce(record: Record) -> bool:
    return bool(record["configuration"]["agreement"] == "all-reduce")


def exchanges(record: Record) -> float:
    """All-reduce communicates in every update, and a central learner once in a round."""
    return float(record["counts"]["updates" if _is_all_reduce(record) else "rounds"])


@measures(SECONDS)
def communication_seconds(record: Record) -> float:
    """The seconds of one exchange.

    Rank 0's timer stops once TCP accepts a message, so a central learner's are those by which collecting outlasts the
    slowest rank.
    """
    if _is_all_reduce(record):
        counts = [record["communication"][kind] for kind in ("gradients", "control")]
        seconds = sum(count["transfer_seconds"] + count["waiting_seconds"] for count in counts)
    else:
        slowest = max(worker["collect"] for worker in record["seconds"]["workers"])
        seconds = record["seconds"]["collect"] - slowest
    return float(seconds) / exchanges(record)


@measures(QuantityKind("bytes or messages", "machine", more_is_better=False))
def crossing(record: Record, what: str) -> float:
    """The 'bytes' or 'messages' of one exchange for which rank 0 waits, one after another."""
    kinds = ("gradients", "control") if _is_all_reduce(record) else ("weights", "trajectories")
    return float(sum(record["communication"][kind][what] for kind in kinds)) / exchanges(record)


@measures(QuantityKind("bits/s or seconds", "timing"))
def measured_link(record: Record, what: str) -> float:
    return float(record["measured_link"][what])


@measures(SECONDS)
def model_seconds(record: Record) -> float:
    bits_per_second = record["link"]["bits_per_second"] or record["measured_link"]["bits_per_second"]
    sending = 8 * crossing(record, "bytes") / bits_per_second
    return float(sending + crossing(record, "messages") * record["measured_link"]["one_way_seconds"])


@measures(TIME_RATIO)
def measured_over_model(record: Record) -> float:
    return communication_seconds(record) / model_seconds(record)


@measures(TIME_SHARE)
def share_of_round(record: Record) -> float:
    seconds = sum(entry["total"] for entry in record["seconds"]["rounds"])
    return float(communication_seconds(record) * exchanges(record) / seconds)


@measures(SECONDS)
def exchange_seconds(record: Record, form: str, workers: int) -> float:
    """The median over pairs of successive exchanges, since a link's directions take turns and TCP may stall once."""
    entry = next(entry for entry in record["exchanges"] if (entry["form"], entry["workers"]) == (form, workers))
    seconds = entry["seconds"]
    pairs = [seconds[first : first + 2] for first in range(0, len(seconds) - 1, 2)] or [seconds]
    return float(np.median([np.mean(pair) for pair in pairs]))


@measures(TIME_RATIO)
def encoded_over_plain(record: Record, codec: str, workers: int) -> float:
    """The time of an exchange with the codec, divided by that of the direct all-reduce in the same launch."""
    return exchange_seconds(record, codec, workers) / exchange_seconds(record, "direct", workers)


def predicted_ratio(study: StudyResults, row: Values) -> float | None:
    """What the model of the study `communication` predicts for encoded_over_plain()."""
    runs = study.runs(study.parameters["codec_costs"])
    if not runs:
        return None
    floats = study.parameters["floats"]
    bandwidth = row["link_gigabits"] * GIGABIT
    encoded = exchange_model_seconds(floats, median_cost(runs, row["codec"], floats), bandwidth)
    return encoded / exchange_model_seconds(floats, None, bandwidth)
