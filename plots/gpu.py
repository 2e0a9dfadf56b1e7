"""The GPU: rounds collected by a kernel beside those of the processor (D4.f2), and the kernels alone."""

from __future__ import annotations

import math

from prl.report.records import Record
from prl.study.kinds import BYTES, SPEED, TIME_SHARE, measures

from .ppo.timing import counted_seconds


@measures(SPEED)
def collected_per_second(record: Record) -> float:
    """Steps a second of collecting alone, copies to the learner included."""
    return float(record["counts"]["environment_steps"]) / float(record["seconds"]["collect"])


def share_of_round(part: float, record: Record) -> float:
    return part / counted_seconds(record)


@measures(TIME_SHARE)
def kernel_share(record: Record) -> float:
    """Of the round's seconds, those in which the kernel ran; nan where there is none."""
    return share_of_round(float(record["gpu"]["kernel_seconds"]), record) if "gpu" in record else math.nan


@measures(TIME_SHARE)
def copying_share(record: Record) -> float:
    """Of the round's seconds, those in which parameters and trajectories were moved; nan where that is not timed."""
    if record.get("gpu", {}).get("learner") == "in-place":
        return math.nan
    moved = (record["communication"][what]["transfer_seconds"] for what in ("weights", "trajectories"))
    return share_of_round(float(sum(moved)), record)


@measures(BYTES)
def peak_memory_bytes(record: Record) -> float:
    """The most GPU memory that the run held, or nan if its record does not say."""
    peak = record.get("gpu", {}).get("peak_memory_bytes")
    return math.nan if peak is None else float(peak)
