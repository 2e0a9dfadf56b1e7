"""Amdahl's limit on the speedup of rollout workers, from the measured shares of a serial round."""

from __future__ import annotations

from prl.advice.workload import Workload
from prl.records import Record

CORES = (4, 16, 64)


def amdahl_limits(workload: Workload) -> Record | None:
    """The limit 1 / (c / W + 1 - c) for each of CORES, or None if learning was not timed.

    c is collection's share of the round. Each of the W workers has a core and at least one environment.
    """
    if workload.shortened_to is not None and not workload.updates:
        return None
    share = workload.collect_seconds / workload.seconds
    limits = []
    for cores in CORES:
        workers = min(cores, workload.environments)
        limits.append({"cores": cores, "rollout_workers": workers, "limit": 1 / (share / workers + 1 - share)})
    return {"collection_share": share, "limits": limits}
