"""A row that times training runs from outside, from the start of the program to its exit."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from prl.interleave import Row, Sample
from prl.launcher import OUTPUT, BenchmarkError, Child

TWO_CORES = "--collect threads --workers 2 --learner-threads 2 --shards 1"
_TIMEOUT_SECONDS = 300.0


@dataclass(frozen=True)
class WholeRunRow(Row):
    """A row whose sample has the `runs` of `copies` programs that start at the same time."""

    copies: int = 1

    def launch(self) -> Sample:
        with ThreadPoolExecutor() as pool:
            others = [pool.submit(self._run) for _ in range(self.copies - 1)]
            return {"runs": [self._run(), *(other.result() for other in others)]}

    def _run(self) -> Sample:
        with tempfile.TemporaryDirectory() as folder:
            record = Path(folder, "record.json")
            with Child([word.replace(OUTPUT, str(record)) for word in self.command], _TIMEOUT_SECONDS) as child:
                if child.finish() != 0:
                    raise BenchmarkError(f"{self.name}: {child.reason()}")
                seconds = child.seconds
            return {"seconds": seconds, **self.keep(json.loads(record.read_text(encoding="utf-8")))}


def whole_run_row(name: str, program: Sequence[str], arguments: str, copies: int = 1) -> Row:
    command = [*program, "train", *arguments.split(), "--progress", "none", "--record", OUTPUT]
    return WholeRunRow(name, command, _of_record, copies=copies)


def runs_per_second(samples: Sequence[Sample]) -> list[float]:
    """The runs per second of all copies together, for each pass."""
    return [sum(1 / run["seconds"] for run in sample["runs"]) for sample in samples]


def _of_record(record: Sample) -> Sample:
    phases = {phase: record["seconds"][phase] for phase in ("start_up", "collect", "learn", "evaluate")}
    return {"phases": phases, "commit": record["provenance"]["commit"]}
