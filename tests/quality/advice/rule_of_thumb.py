"""The baseline of advice: 8 threads if steps block, else 2 with all-reduce."""

from __future__ import annotations

from prl.advice.candidates import Batches, Candidate
from prl.advice.workload import Workload
from prl.modes import ALL_REDUCE, SYNCHRONOUS


def rule_of_thumb(workload: Workload) -> Candidate:
    """The mode that the rule picks. It adds environments if the preset has too few for its workers."""
    workers, form = (8, SYNCHRONOUS) if workload.blocks else (2, ALL_REDUCE)
    steps = workload.profile["configuration"]["steps_per_round"]
    more = Batches(workers, max(steps, workers), 0, f"--envs {workers}") if workload.environments < workers else None
    return Candidate("threads", workers, form, batches=more)
