"""Runs prl.trainers.subject in the user's Python interpreter."""

from __future__ import annotations

from pathlib import Path

import prl
from prl.launcher import BenchmarkError
from prl.measuring.clock import OutOfTime
from prl.measuring.warm import TurnTimedOut, WarmProgram
from prl.records import Record

# Only prl comes from the path that is put first, so the user's own versions of other packages stay.
_BOOTSTRAP = (
    "import sys; sys.path[:] = [sys.argv.pop(1), *filter(None, sys.path)]; import prl; del sys.path[0]; "
    "from prl.trainers.subject import main; main()"
)


class Interpreter(WarmProgram):
    def __init__(self, python: str) -> None:
        super().__init__()
        self._command = [python, "-c", _BOOTSTRAP, str(Path(prl.__file__).parents[1])]

    def run(self, job: Record, seconds_left: float) -> Record:
        """Runs a job and returns its result, or a `failure`. Raises OutOfTime."""
        try:
            return dict(self.turn(self._command, job, seconds_left, job["code"]))
        except TurnTimedOut:
            raise OutOfTime from None
        except BenchmarkError as error:
            return {"failure": str(error)}
