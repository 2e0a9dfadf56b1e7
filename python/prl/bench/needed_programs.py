"""Builds what a filter needs. Only a built program can list its rows, so the filter's own words choose the programs."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

from benchmarks.filters import matching
from benchmarks.parts import rows as parts
from benchmarks.programs import Benchmark, find_benchmarks, rows_of_programs
from prl.launcher import BenchmarkError

_ALL_PROGRAMS = "benchmark_programs"
_LIBTORCH = "prl_torch_library"
_LINKED_WITH_LIBTORCH = {_ALL_PROGRAMS, "layer_products", "plain_rounds", "policy_inference"}
_ROW_WITH_LIBTORCH = re.compile(r"/autograd|/module:|/round/gpu")
# A part of a name, and all programs that have a row with it.
PROGRAMS_WITH = {
    "/round/": {"training_round", "user_module"},
    "/end_to_end/": {"training_round"},
    "/busy_neighbour/": {"training_round"},
    "/step_cost/": {"training_round"},
    "/update/": {"agreement", "dqn_update", "policy_update", "ppo_update", "round_update", "tabular_updates"}
    | {"thread_team", "user_module"},
    "ppo/update/": {"ppo_update", "round_update", "user_module"},
    "dqn/update/": {"dqn_update"},
    "agreement/": {"agreement"},
    "codecs/": {"codecs"},
    "collection/": {"collection"},
    "environment/": {"environment_stepping"},
    "gpu/": {"gpu_launches", "training_round"},
    "image/": {"images"},
    "meeting/": {"parameter_meetings"},
    "plain_ppo/": {"plain_rounds"},
    "policy/": {"policy_inference", "user_module"},
    "product/": {"layer_products"},
    "replay/": {"images", "replay", "tabular_updates"},
    "returns/": {"returns"},
    "schedule/": {"schedule"},
    "simulator/": {"simulator_stepping"},
    "tabular/": {"table_agreements", "tabular_updates"},
    "team/": {"thread_team"},
    "transport/": {"transport"},
    "five-modes": {"training_round"},
    "variants": {"training_round"},
}
_PROGRAMS_OF_PARTS = {
    *("agreement", "environment_stepping", "layer_products", "plain_rounds", "ppo_update", "simulator_stepping"),
    *("thread_team", "training_round", "transport", "multiply_add", "bare_stepping"),
}


def _required_text(pattern: str) -> str:
    """The plain text that every match contains, with a dot for each part that may vary."""
    text = re.sub(r"\\.|\[\^?\]?[^]]*\]", ".", pattern)
    while re.search(r"\([^()]*\)", text):
        text = re.sub(r"\([^()]*\)", ".", text)
    if pattern.startswith("-") or "|" in text:
        return ""
    return re.sub(r".[?*{]", ".", text)


def programs_for(pattern: str) -> set[str]:
    """The names of the programs that can have a row which matches. It is empty if any program can."""
    if pattern == parts.FILTER:
        return _PROGRAMS_OF_PARTS
    text = _required_text(pattern)
    candidates = [programs for part, programs in PROGRAMS_WITH.items() if part in text]
    return set.intersection(*candidates) if candidates else set()


def _make(make: str, targets: set[str]) -> None:
    if targets & _LINKED_WITH_LIBTORCH:
        targets = targets | {_LIBTORCH}
    if subprocess.run([make, "bench-programs", f"PROGRAMS={' '.join(sorted(targets))}"], check=False).returncode != 0:
        raise OSError(0, "the benchmarks could not be built", make)


def build_rows(pattern: str, folder: Path, make: str) -> list[Benchmark]:
    """Builds the filter's programs in `folder`, and returns all their rows. Raises BenchmarkError and OSError."""
    return rows_built_by(partial(_make, make), pattern, folder)


def rows_built_by(build: Callable[[set[str]], None], pattern: str, folder: Path) -> list[Benchmark]:
    """The same with any function that builds a set of targets."""
    try:
        matching([], pattern)
    except re.error as error:
        raise BenchmarkError(f"--filter '{pattern}' is no regular expression: {error}") from error
    programs = programs_for(pattern)
    build(programs or {_ALL_PROGRAMS})
    if not programs:
        return find_benchmarks(folder)
    rows = rows_of_programs([folder / name for name in sorted(programs) if (folder / name).exists()])
    if any(_ROW_WITH_LIBTORCH.search(row.name) for row in matching(rows, pattern)):
        build(programs | {_LIBTORCH})
    return rows
