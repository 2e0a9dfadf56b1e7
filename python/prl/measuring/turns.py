"""The side of a warm program (warm.py): it waits for a job, does it and answers, each as a line of JSON.

This runs in the interpreters of peers and users, so it needs only the standard library.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import signal
from collections.abc import Iterator
from typing import Any

from prl.launcher import processes_of_session

FOLDER_VARIABLE = "PRL_TURNS"
_PR_SET_PDEATHSIG = 1


def is_warm() -> bool:
    return FOLDER_VARIABLE in os.environ


def jobs() -> Iterator[Any]:
    """Yields the jobs until whoever gives them has gone."""
    # If the giver is killed while this program is stopped, nobody else would let it continue and end.
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGCONT, 0, 0, 0)
    descriptor = os.open(os.path.join(os.environ[FOLDER_VARIABLE], "jobs"), os.O_RDONLY | os.O_NONBLOCK)
    os.set_blocking(descriptor, True)
    with open(descriptor, encoding="utf-8") as lines:
        yield from map(json.loads, lines)
    for process in processes_of_session(os.getpid()):
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, signal.SIGCONT)


def answer(result: Any) -> None:
    with open(os.path.join(os.environ[FOLDER_VARIABLE], "answers"), "r+b", buffering=0) as answers:
        answers.write(json.dumps(result).encode() + b"\n")
