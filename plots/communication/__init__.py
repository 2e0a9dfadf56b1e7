"""Less communication: what codecs, rarer synchronisation and asynchronous actors send, and what that takes."""

from __future__ import annotations

from prl.report.numbers import size
from prl.report.records import Record
from prl.study.kinds import BYTES, SECONDS, TIME_SHARE, measures

from ..ppo.quantities import waiting_seconds
from ..ppo.timing import ALL_PURPOSES, per_round, share


@measures(SECONDS)
def moving_seconds(record: Record) -> float:
    """Of a round, from and to worker 0: transfer, encoding and decoding, waiting for others not."""
    return sum(per_round(record, purpose, "transfer_seconds") for purpose in ALL_PURPOSES)


@measures(TIME_SHARE)
def moving_share(record: Record) -> float:
    return share(record, ALL_PURPOSES)


@measures(SECONDS)
def overhead_seconds(record: Record) -> float:
    """Of a round: moving and waiting. Worker 0 does nothing else in them, unless actors run freely beside it."""
    return moving_seconds(record) + waiting_seconds(record)


@measures(BYTES)
def moved_bytes(record: Record) -> float:
    """A round, by worker 0."""
    return sum(per_round(record, purpose, "bytes") for purpose in ALL_PURPOSES)
