"""The best possible mean return of Pendulum-v1, which pendulum_optimum computes once for a folder of records."""

from __future__ import annotations

import hashlib
import json
import time
from pathlib import Path

from prl.launcher import Child
from prl.study.documents import load_documents
from prl.study.machine.build import Build
from prl.study.planning.profile import Profile
from prl.study.running.execution import Execution
from prl.study.running.freshness import RecordError, digest_of_sources, read_json
from prl.study.running.progress import Progress
from prl.suite import SUITE

PROGRAM = "pendulum_optimum"
_SOURCES = ("experiments/programs/pendulum_*.?pp",)  # beside those that the build's digest covers
_TIMEOUT_SECONDS = 3600.0


class Optimum:
    TITLE = "best possible return"
    SECONDS = 20.0  # on the reference machine

    def __init__(self, profile: Profile, build: Build, records: Path):
        best_reported = max(row["final_mean_reward"] for row in load_documents().rows("D4.convergence"))
        settings = profile.optimum | {"threshold": float(best_reported)}
        self._program = build.program.with_name(PROGRAM)
        self._arguments = [word for key, value in settings.items() for word in (f"--{key}", str(value))]
        # The answer depends on the settings and the sources, and not on the machine.
        key = json.dumps([self._arguments, build.build["source_digest"], digest_of_sources(SUITE, _SOURCES)])
        self.record = records / f"{PROGRAM}-{hashlib.sha256(key.encode()).hexdigest()[:10]}.json"

    def is_stored(self) -> bool:
        try:
            return bool(read_json(self.record, PROGRAM))
        except RecordError:
            return False

    def compute(self, execution: Execution, progress: Progress) -> None:
        """Replaces earlier answers, or notes the failure in `execution`."""
        progress.say(f"{self.TITLE}: dynamic programming")
        started = time.monotonic()
        for earlier in self.record.parent.glob(self.record.name):
            earlier.unlink()  # It is damaged, and would stop the report if the program failed.
        written = execution.running / self.record.name
        if failure := self._run(written, progress):
            execution.failures[self.record.name] = execution.failed_cells[PROGRAM] = failure
        else:
            for earlier in self.record.parent.glob(f"{PROGRAM}-*.json"):
                earlier.unlink()
            written.replace(self.record)
        note = failure and f"failed: {failure}"
        progress.finished(self.record.name, self.TITLE, time.monotonic() - started, note=note)

    def _run(self, output: Path, progress: Progress) -> str:
        """Returns why the program failed, or ''."""
        if not self._program.is_file():
            return f"{PROGRAM} is not built"
        with Child([str(self._program), *self._arguments, "--output", str(output)], _TIMEOUT_SECONDS) as child:
            status = child.finish(lambda: progress.running([f"{self.TITLE} ({child.seconds:.0f} s)"]))
            return child.reason() if status else ""
