"""Checks the launchers of MPI ranks and of Ray before the first run, so that no fault waits for the last."""

from __future__ import annotations

import sys
from collections.abc import Sequence

from prl.study.functions import planning_function
from prl.study.machine.hosts import check_hosts
from prl.study.planning.runs import Run
from prl.study.planning.task import Task


def check_launchers(task: Task, runs: Sequence[Run]) -> None:
    """Raises ValueError if the hosts cannot be used."""
    if any(run.hosts for run in runs):
        check_hosts(task.hosts, task.build)
    uses_ray = any({"ray", "ray-vector"} & set(run.arguments) for run in runs)
    if uses_ray and (warning := planning_function("experiments.subjects.local_ray:namespace_warning")()):
        print(warning, file=sys.stderr)
