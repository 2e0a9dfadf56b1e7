"""Workers for which the system has no process or thread left end the run in one line.

The limit counts all that a user runs, so nothing else may start or end meanwhile: ctest runs this file alone."""

from __future__ import annotations

import os
import pwd
import resource
from collections.abc import Callable
from pathlib import Path

import pytest
from program import PRL, SMALL, run


def tasks_of(user: int) -> int:
    """Threads that count for a user's limit on processes."""
    count = 0
    for folder in Path("/proc").glob("[0-9]*"):
        try:
            if folder.stat().st_uid == user:
                count += len(os.listdir(folder / "task"))
        except OSError:
            pass
    return count


def limited_to(user: int, processes: int) -> Callable[[], None]:
    def limit() -> None:
        resource.setrlimit(resource.RLIMIT_NPROC, (processes, processes))
        if os.geteuid() == 0:  # Root has no such limit.
            os.setgroups([])
            os.setgid(user)
            os.setuid(user)

    return limit


@pytest.fixture
def limited_user(tmp_path_factory: pytest.TempPathFactory) -> int:
    """A user whose processes can be limited; not this one where it is root."""
    if os.geteuid() != 0:
        if "PYTEST_XDIST_WORKER" in os.environ:
            pytest.skip("other tests start processes of this user meanwhile")
        return os.geteuid()
    user = pwd.getpwnam("nobody").pw_uid
    try:
        run(["list"], tmp_path_factory.mktemp("home"), prepare=limited_to(user, tasks_of(user) + 100))
    except PermissionError:
        pytest.skip(f"nobody may not run {PRL}")
    return user


@pytest.mark.parametrize(
    ("mode", "named"),
    [
        ("processes --workers 8", "worker process"),
        ("processes --workers 8 --inference learner", "worker process"),
        ("processes --workers 8 --agreement all-reduce", "worker process"),
        ("processes --workers 8 --agreement hogwild --schedule async", "worker process"),
        ("threads --workers 8 --agreement hogwild --schedule async", "threads"),
        ("threads --workers 8", "threads"),
        ("serial --learner-threads 8", "threads"),
    ],
)
def test_more_workers_than_can_be_had(tmp_path: Path, limited_user: int, mode: str, named: str) -> None:
    arguments = ["train", *SMALL, "--steps", "256", "--collect", *mode.split()]
    outcome = run(arguments, tmp_path, prepare=limited_to(limited_user, tasks_of(limited_user) + 3))
    assert outcome.status == 1, outcome.errors
    assert len(outcome.own_errors) == 1 and named in outcome.own_errors[0], outcome.errors
    assert outcome.errors.count("\n") == 1
