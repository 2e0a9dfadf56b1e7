"""Figures of the schedules: phases of a round in lock-step and pipelined, and speed under what slows workers."""

from __future__ import annotations

import numpy as np

from prl.report.records import Record
from prl.study.kinds import SECONDS, measures


@measures(SECONDS)
def phase_seconds(record: Record, phase: str, with_last_round: bool = False) -> float:
    """Mean over the counted rounds but the last, beside which a pipeline collects none."""
    rounds = record["seconds"]["rounds"]
    return float(np.mean([one[phase] for one in (rounds if with_last_round else rounds[:-1]) or rounds]))
