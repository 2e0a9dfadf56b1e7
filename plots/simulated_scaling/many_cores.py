"""The most that many cores could gain, from the CPU time of a run whose workers share few cores.

    speedup <= (CPU seconds of a step in the serial run) / (CPU seconds of a step in the busiest thread)

The bound holds only for threads and processes with prl's own environments and networks, because `cpu_seconds` omits
Python's time and steps that sleep.

A thread cannot finish in less than its own CPU time, however many cores the others have."""

from __future__ import annotations

import math

from prl.report.records import Record
from prl.study.kinds import TIME_RATIO, measures


def _busiest_seconds_of_a_step(record: Record) -> float:
    threads = record.get("accounting", {}).get("cpu_seconds")
    return float(max(threads) / record["counts"]["environment_steps"]) if threads else math.nan


@measures(TIME_RATIO)
def speedup_bound(subject: Record, baseline: Record) -> float:
    """The bound for `subject` over the serial `baseline`. It is NaN where a record has no CPU times."""
    return _busiest_seconds_of_a_step(baseline) / _busiest_seconds_of_a_step(subject)
