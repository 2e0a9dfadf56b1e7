"""Allocations and instructions of the hot loops, from the program steady_loops (benchmarks/steady).

Instructions come from the processor's own counter where there is one, in the same run; virtual machines mostly have
none.
"""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from prl.bench.programs import mpirun
from prl.launcher import BenchmarkError, one_host_environment

# Of the counted loops; the suite allocates before it trains and never while it does.
MOST_ALLOCATIONS = 0
_TIMEOUT_SECONDS = 300.0


@dataclass(frozen=True)
class LoopCounts:
    """By loop. `instructions` of one iteration; empty where they were not counted, which `why` explains."""

    allocations: dict[str, int]
    instructions: dict[str, float]
    why: str = ""


def _run(command: list[str]) -> str:
    try:
        variables = one_host_environment(command)
        answer = subprocess.run(
            command, env=variables, capture_output=True, text=True, timeout=_TIMEOUT_SECONDS, check=True
        )
    except FileNotFoundError as error:
        raise BenchmarkError(f"{error.filename} is missing: run `make build`") from error
    except subprocess.TimeoutExpired as error:
        raise BenchmarkError(f"{command[0]} took longer than {_TIMEOUT_SECONDS:.0f} s and was ended") from error
    except subprocess.CalledProcessError as error:
        said = (error.stderr.strip().splitlines() or ["it said nothing"])[-1]
        raise BenchmarkError(f"{command[0]}: {said} (exit status {error.returncode})") from error
    return answer.stdout


def _loops(text: str) -> dict[str, Any]:
    try:
        document: dict[str, Any] = json.loads(text)
        if document["kind"] != "steady loops":
            raise KeyError("kind")
        return document
    except (KeyError, ValueError) as error:
        raise BenchmarkError(f"steady_loops printed an unexpected document ({error!r}): rebuild it") from error


def _counts(command: list[str]) -> LoopCounts:
    document = _loops(_run(command))
    allocations = {f"allocations: {loop['name']}": int(loop["allocations"]) for loop in document["loops"]}
    instructions = {
        f"instructions: {loop['name']}": float(loop["instructions"])
        for loop in document["loops"]
        if loop["instructions"] is not None
    }
    return LoopCounts(allocations, instructions, document["why_no_instructions"])


def count_loops(program: Path) -> LoopCounts:
    """With the processor's counter, where there is one. Raises BenchmarkError."""
    return _counts([str(program)])


def count_rank_loops(program: Path) -> dict[str, int]:
    """Allocations of the loops that two MPI ranks take together. Raises BenchmarkError."""
    return _counts([*mpirun(2, program), str(program)]).allocations
