"""Schedules: what a pipeline saves (D0.c5), who waits for a slow worker (D3.c6), nobody (D4.f1), and work taken from
one (D4.f3)."""

from __future__ import annotations

from prl.report.records import Record
from prl.study.kinds import SECONDS, TIME_RATIO, TIME_SHARE, measures

from .figures import phase_seconds


def longer_phase(record: Record, with_last_round: bool = False) -> float:
    return max(phase_seconds(record, phase, with_last_round) for phase in ("collect", "learn"))


@measures(SECONDS)
def round_seconds(record: Record) -> float:
    return phase_seconds(record, "total")


@measures(TIME_SHARE)
def overlap_share(record: Record) -> float:
    """The share of a round in which the workers collect while the learner learns."""
    return phase_seconds(record, "overlap") / round_seconds(record)


@measures(TIME_RATIO)
def pipeline_bound(synchronous: Record) -> float:
    """The speedup of a pipeline that costs nothing: the synchronous round over its longer phase."""
    return round_seconds(synchronous) / longer_phase(synchronous)


@measures(TIME_RATIO)
def round_over_longer_phase(pipelined: Record, synchronous: Record, with_last_round: bool) -> float:
    return phase_seconds(pipelined, "total", with_last_round) / longer_phase(synchronous, with_last_round)
