"""Ends the programs that a process has started when that process is killed, with all that they have started.

The watchdog waits in a session of its own for the end of a pipe, which comes however the process dies. It knows the
programs by a variable in their environment, so none is missed between its start and its registration.
A parent-death signal would reach only the first process of each program.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from prl.process_tree import descendants, living, processes_by_session

GRACE_SECONDS = 1.5  # the time that an interrupted program gets to end by itself
_POLL_SECONDS = 0.02
_INTERRUPT = "interrupt"
_KILL = "kill"


class Watchdog:
    def __init__(self) -> None:
        self._variable = f"PRL_WATCHDOG_{os.urandom(8).hex()}"
        ending = [sys.executable, "-S", "-P", "-m", __name__, self._variable, str(os.getsid(0))]
        # A shell waits, because an interpreter's start-up would disturb the first timing.
        self._process = subprocess.Popen(
            ["/bin/sh", "-c", 'read -r line; exec "$@"', "watchdog", *ending],
            env=os.environ | {"PYTHONPATH": str(Path(__file__).absolute().parents[1])},
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )

    def mark(self, interrupt: bool = True) -> dict[str, str]:
        """The variable for a watched program. Without `interrupt`, none of the program's own handlers will run."""
        return {self._variable: _INTERRUPT if interrupt else _KILL}

    def close(self) -> None:
        """Ends the watchdog alone."""
        with self._process:
            self._process.kill()


def send(processes: Iterable[int], number: signal.Signals) -> None:
    for process in processes:
        with suppress(ProcessLookupError, PermissionError):
            os.kill(process, number)


def _marked(variable: str) -> dict[int, str]:
    """The variable's value in each process that has it."""
    values = {}
    for file in Path("/proc").glob("[0-9]*/environ"):
        with suppress(OSError):
            for entry in os.fsdecode(file.read_bytes()).split("\0"):
                if entry.startswith(f"{variable}="):
                    values[int(file.parent.name)] = entry.partition("=")[2]
    return values


def _with_relatives(processes: set[int], spared_session: int) -> set[int]:
    """Adds their descendants and sessions, since a process can clear its variables, as Ray's workers do."""
    found = set(living(processes))
    for process in list(found):
        found.update(descendants(process))
    for session, members in processes_by_session().items():
        if session != spared_session and not found.isdisjoint(members):
            found.update(members)
    return set(living(found))


def _end_programs(variable: str, spared_session: int) -> None:
    marked = _marked(variable)
    known = _with_relatives(set(marked), spared_session)
    first = [process for process, (_, parent) in living(marked).items() if parent not in known]
    # An interrupted mpirun removes its shared memory, and the runner of a command redacts the command's files.
    interrupted = {process for process in first if marked[process] == _INTERRUPT}
    send(interrupted, signal.SIGTERM)
    send(_with_relatives(interrupted, spared_session), signal.SIGCONT)  # they may be stopped between their turns
    send((process for process in marked if marked[process] == _KILL), signal.SIGKILL)
    deadline = time.monotonic() + GRACE_SECONDS
    while living(interrupted) and time.monotonic() < deadline:
        time.sleep(_POLL_SECONDS)
    # Stopped processes cannot start others, so the search comes to an end.
    stopped: set[int] = set()
    while running := _with_relatives(known | stopped | set(_marked(variable)), spared_session) - stopped:
        send(running, signal.SIGSTOP)
        stopped |= running
    send(stopped, signal.SIGKILL)


if __name__ == "__main__":
    _end_programs(sys.argv[1], int(sys.argv[2]))
