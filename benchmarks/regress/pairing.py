"""Runs one row of base and head so close together that both meet the same noise.

In a duet, both run at once on one CPU, and the kernel alternates between them every few milliseconds. Several workers
cannot share a CPU, so their programs stay alive and take turns of one repetition.

Source: Bulej and others, "Duet benchmarking" (2020, arXiv 2001.05811), who give each side a core of its own.
"""

from __future__ import annotations

import json
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from prl.bench.programs import Benchmark, launch_command
from prl.bench.results import is_measurement
from prl.launcher import OUTPUT, BenchmarkError, Child
from prl.measuring.turn_taking import REPETITIONS, Launch, TurnTaking

Repetitions = list[dict[str, Any]]


class SideFailedError(BenchmarkError):
    def __init__(self, side: str, reason: str) -> None:
        super().__init__(reason)
        self.side = side


def _command(row: Benchmark, options: Sequence[str], output: Path) -> list[str]:
    """Starts the program through a link beside `output`, so that both sides' command lines are equally long.

    A program copies its arguments to the heap, where their length moves its buffers. That alone can cost a quarter.
    """
    program = row.program.resolve()
    link = output.with_suffix(".links") / program.name
    link.parent.mkdir()
    link.symlink_to(program)
    words = [str(link) if word == str(program) else word for word in launch_command([row], options)]
    return [word.replace(OUTPUT, str(output)) for word in words]


def _document(side: str, folder: Path) -> dict[str, Any]:
    try:
        return dict(json.loads((folder / side).read_text(encoding="utf-8")))
    except (OSError, ValueError) as error:
        raise SideFailedError(side, "the program wrote no JSON") from error


def _repetitions(side: str, folder: Path) -> Repetitions:
    return measured_repetitions(side, _document(side, folder))


def measured_repetitions(side: str, document: Mapping[str, Any]) -> Repetitions:
    """The repetitions in a document of Google Benchmark. Raises SideFailedError if one has no time."""
    results = list(filter(is_measurement, document["benchmarks"]))
    for result in results:
        if result.get("error_occurred") or result["real_time"] <= 0:
            raise SideFailedError(side, result.get("error_message", "it gave no time"))
    return results


def run_duet(rows: Mapping[str, Benchmark], options: Sequence[str], cpu: int, seconds: float) -> dict[str, Repetitions]:
    """The repetitions of each side, which may take `seconds`. Raises SideFailedError."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        children = {}
        for side, row in rows.items():
            command = ["taskset", "--cpu-list", str(cpu), *_command(row, options, folder / side)]
            children[side] = stack.enter_context(Child(command, seconds))
        for side, child in children.items():
            if child.finish() != 0:
                raise SideFailedError(side, child.reason())
        return {side: _repetitions(side, folder) for side in rows}


def run_in_turns(rows: Mapping[str, Benchmark], options: Sequence[str], seconds: float) -> dict[str, Repetitions]:
    """The repetitions of each side, or nothing if one of them ended without pausing. Raises SideFailedError."""
    documents = documents_in_turns(rows, options, seconds)
    return {side: measured_repetitions(side, document) for side, document in documents.items()}


def documents_in_turns(
    rows: Mapping[str, Benchmark], options: Sequence[str], seconds: float
) -> dict[str, dict[str, Any]]:
    """The same with Google Benchmark's whole documents, in which a row that this machine cannot run is no failure."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        launches = {side: Launch(_command(row, options, folder / side), lambda: seconds) for side, row in rows.items()}
        TurnTaking(REPETITIONS).run(list(launches.values()))
        for side, launch in launches.items():
            if launch.failure:
                # A program that cannot pause has run to its end, and so has left its results.
                with suppress(SideFailedError):
                    if not launch.turns and _repetitions(side, folder):
                        return {}
                raise SideFailedError(side, launch.failure)
        return {side: _document(side, folder) for side in rows}
