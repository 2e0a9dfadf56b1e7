"""Exchanges alone (experiments/hosts/exchanges.py): seconds of each form by number of workers."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from prl.report.records import Record
from prl.study.kinds import TIME_RATIO, measures


def entry_of(record: Record, form: str, workers: int) -> Record:
    return next(entry for entry in record["exchanges"] if (entry["form"], entry["workers"]) == (form, workers))


def typical_seconds(seconds: Sequence[float]) -> float:
    """The median over pairs of exchanges that follow each other, of a pair's mean: where directions of a link take turns,
    and where a gossip's partner changes, every second exchange is the longer one. TCP may lose 0.2 s once."""
    pairs = [seconds[i : i + 2] for i in range(0, len(seconds) - 1, 2)] or [seconds]
    return float(np.median([np.mean(pair) for pair in pairs]))


@measures(TIME_RATIO)
def encoded_over_plain(record: Record, codec: str, workers: int) -> float:
    """The time of an exchange with the codec, divided by that of the direct all-reduce in the same launch."""
    encoded = typical_seconds(entry_of(record, codec, workers)["seconds"])
    return encoded / typical_seconds(entry_of(record, "direct", workers)["seconds"])
