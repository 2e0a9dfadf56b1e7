"""The user's Python, running prl.trainers.subject."""

from __future__ import annotations

import json
import tempfile
from contextlib import ExitStack
from pathlib import Path

import prl
from prl.advice.problem import OutOfTime
from prl.launcher import Child
from prl.records import Record

# Only prl comes from the path that is put first, so the user's own versions of other packages stay.
_BOOTSTRAP = (
    "import sys; sys.path[:] = [sys.argv.pop(1), *filter(None, sys.path)]; import prl; del sys.path[0]; "
    "from prl.trainers.subject import main; main()"
)


class Interpreter(ExitStack):
    """Starts with the first job, and again after a crash."""

    def __init__(self, python: str) -> None:
        super().__init__()
        self._python = python
        self._child: Child | None = None

    def _start(self, seconds: float) -> Child:
        self.close()
        folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        jobs, results = folder / "jobs", folder / "results"
        self._jobs = self.enter_context(jobs.open("w", encoding="utf-8"))
        self._results = self.enter_context(results.open("w+", encoding="utf-8"))
        packages = Path(prl.__file__).parents[1]
        return self.enter_context(
            Child([self._python, "-c", _BOOTSTRAP, *map(str, (packages, jobs, results))], seconds)
        )

    def run(self, job: Record, seconds_left: float) -> Record:
        """Raises OutOfTime."""
        if self._child is None or self._child.poll() is not None:
            self._child = self._start(seconds_left)
        print(json.dumps(job), file=self._jobs, flush=True)
        line = ""
        while not (line := line + self._results.readline()).endswith("\n"):
            self._child.wait(0.02)
            if self._child.poll() is not None:
                if self._child.timed_out:
                    raise OutOfTime
                return {"failure": self._child.reason()}
        return dict(json.loads(line))
