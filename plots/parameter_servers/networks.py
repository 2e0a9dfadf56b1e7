"""The asynchronous server of a network, in shared memory and over MPI: speed, bytes, lags, what was learned."""

from __future__ import annotations

from prl.report.records import Record
from prl.study.kinds import BYTES, LAG, TIME_SHARE, measures


def segments(record: Record) -> int:
    """Counted, with a merge or a first gradient each."""
    return sum(entry["segments"] for entry in record["staleness"])


@measures(BYTES)
def bytes_per_segment(record: Record) -> float:
    moved = sum(record["communication"][purpose]["bytes"] for purpose in ("weights", "gradients"))
    return float(moved / segments(record))


@measures(LAG)
def mean_lag(record: Record) -> float:
    return sum(entry["lag"] * entry["segments"] for entry in record["staleness"]) / segments(record)


@measures(TIME_SHARE)
def share_at_server(record: Record) -> float:
    seconds = sum(record["communication"][purpose]["transfer_seconds"] for purpose in ("weights", "gradients"))
    return float(seconds / (record["seconds"]["collect"] + record["seconds"]["learn"]))
