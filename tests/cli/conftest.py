"""Tests of the program prl from outside: PRL_BUILD_DIR=build python -m pytest tests/cli."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from program import PRL, Program


def pytest_sessionstart(session: pytest.Session) -> None:
    if not PRL.exists():
        pytest.exit(f"{PRL} is not built: build it, or set PRL_BUILD_DIR to the folder that has it", returncode=2)


@pytest.fixture(autouse=True)
def nothing_outlives_a_test() -> Iterator[None]:
    yield
    Program.end_all()
