"""Small tasks for the stand-in runner: few cells, everything else as in a real one."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any
from unittest import mock

import fake_prl

from prl.study.running import optimum
from prl.study.machine.build import describe_build
from prl.study.definitions import REGIMES
from prl.study.planning.profile import Profile, load_profile
from prl.study.reproduce import Task, execute
from prl.study.planning.study import Study, study_named

FAKE_RUNNER = Path(__file__).resolve().parent / "fake_prl.py"
# What the claims and one row of each table need.
REPORT_CELLS = tuple(
    f"{regime}.{name}"
    for regime in REGIMES
    for name in ("serial", "threads-4", "processes-4", "mpi-2", "mpi-4", "mpi-8", "mpi-16", "processes-16", "threads-16")
) + ("bits.", "learning.", "reinforce.")
# Enough to see what is run and what is not.
FEW_CELLS = ("as_is.serial", "busy.serial", "wait.serial", "wait.mpi-2", "wait.mpi-4", "bits.serial", "learning.d4-n4")
built_in_study = cache(study_named)


def small_profile(**changes: object) -> Profile:
    """`launches` are those of rows with a step cost too, unless these are given."""
    if "launches" in changes:
        changes.setdefault("cost_launches", changes["launches"])
    return Profile(**{**load_profile("smoke").as_dict(), **changes})


def small_task(output: Path, cells: Sequence[str], studies: Sequence[Study] = (), **profile: object) -> Task:
    """`cells`: full names, or the beginnings of them that end in a dot."""
    build = describe_build(FAKE_RUNNER)

    def wanted(name: str) -> bool:
        return name in cells or any(name.startswith(beginning) for beginning in cells if beginning.endswith("."))

    reduced = []
    for study in map(built_in_study, ("ppo", "reinforce")):
        if chosen := tuple(cell for cell in study.cells if wanted(cell.name) and not cell.program):
            reduced.append(replace(study, cells=chosen))
    program = build.program.with_name(optimum.PROGRAM)
    return Task(small_profile(**profile), build, output, program, studies=(*reduced, *studies))


class FinishedChild:
    """A run of the stand-in that is over at once, without a process: a hundred starts of Python take half a minute."""

    seconds = 1e5  # its wall time, within which every training of the model machine fits

    def __init__(self, command: Sequence[str], timeout_seconds: float):
        fake_prl.write_record(list(command[1:]))

    def __enter__(self) -> FinishedChild:
        return self

    def __exit__(self, *_: Any) -> None: ...

    def poll(self, *_: Any) -> int:
        return 0

    finish = poll


def execute_at_once(task: Task) -> None:
    """All records of the task, for tests of what is made of them. test_reproduce.py has the processes."""
    with mock.patch("prl.study.running.execution.Child", FinishedChild):
        execute(task)
