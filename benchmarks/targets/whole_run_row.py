"""A row that times training runs from outside, from the start of the program to its exit."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from prl.interleave import Row, Sample
from prl.launcher import OUTPUT, BenchmarkError, Child
from prl.measuring.copies import Copies

TWO_CORES = "--collect threads --workers 2 --learner-threads 2 --shards 1"
_TIMEOUT_SECONDS = 300.0


@dataclass(frozen=True)
class WholeRunRow(Row):
    """A row whose sample has the `runs` of `copies` programs that start at the same time."""

    copies: int = 1

    def launch(self) -> Sample:
        with tempfile.TemporaryDirectory() as folder:
            record = Path(folder, "record.json")
            try:
                runs = self._run([word.replace(OUTPUT, str(record)) for word in self.command])
            except BenchmarkError as error:
                raise BenchmarkError(f"{self.name}: {error}") from error
            runs[0] |= self.keep(json.loads(record.read_text(encoding="utf-8")))
        return {"runs": runs}

    def _run(self, command: Sequence[str]) -> list[Sample]:
        if self.copies > 1:
            with Copies(self.copies) as copies:
                copies.start(command)
                copies.await_end(_TIMEOUT_SECONDS, lambda: None)
            return [{"seconds": seconds} for ((_, seconds),) in copies.spans_by_copy]
        # A warm program would get a session folder for MPI, and prl's own choice of it is part of what is timed.
        with Child(command, _TIMEOUT_SECONDS) as child:
            if child.finish() != 0:
                raise BenchmarkError(child.reason())
            return [{"seconds": child.seconds}]


def whole_run_row(name: str, program: Sequence[str], arguments: str, copies: int = 1) -> Row:
    command = [*program, "train", *arguments.split(), "--progress", "none", "--record", OUTPUT]
    return WholeRunRow(name, command, _of_record, copies=copies)


def runs_per_second(samples: Sequence[Sample]) -> list[float]:
    """The runs per second of all copies together, for each pass."""
    return [sum(1 / run["seconds"] for run in sample["runs"]) for sample in samples]


def _of_record(record: Sample) -> Sample:
    phases = {phase: record["seconds"][phase] for phase in ("start_up", "collect", "learn", "evaluate")}
    return {"phases": phases, "commit": record["provenance"]["commit"]}
