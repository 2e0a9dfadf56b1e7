"""Speeds, speedups and communication from the records of the timing cells. A replicate is a process launch."""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np

from prl.report.records import Record
from prl.study.kinds import SECONDS, TIME_SHARE, measures
from prl.study.quantities import QUANTITIES

steps_per_second = QUANTITIES["steps_per_second"]
POLICY_PURPOSES = ("weights", "trajectories")
ALL_PURPOSES = ("weights", "trajectories", "gradients", "control")
rate = steps_per_second


def rounds_of(record: Record) -> int:
    """In a long run an element of seconds.rounds is the sum of several."""
    return int(record.get("counts", {}).get("rounds", len(record["seconds"]["rounds"])))


def counted_seconds(record: Record, phase: str = "total") -> float:
    """The seconds of a phase in all counted rounds together."""
    return float(np.sum([sample[phase] for sample in record["seconds"]["rounds"]]))


@measures(SECONDS)
def round_seconds(record: Record) -> float:
    """Mean seconds of a counted round."""
    return counted_seconds(record) / rounds_of(record)


@measures(TIME_SHARE)
def learning_share(record: Record) -> float:
    """Of the counted rounds: what rollout workers cannot divide."""
    return counted_seconds(record, "learn") / counted_seconds(record)


def per_round(record: Record, purpose: str, key: str) -> float:
    """`key`: bytes, messages, transfer_seconds or waiting_seconds."""
    return float(record["communication"][purpose][key]) / rounds_of(record)


def share(record: Record, purposes: Iterable[str], key: str = "transfer_seconds") -> float:
    """Part of the round that rank 0 spends on communication of these purposes."""
    return sum(per_round(record, purpose, key) for purpose in purposes) / round_seconds(record)
