"""Builds what a filter needs. Only a built program can list its rows, so the filter's own words choose the programs."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from prl.bench.filters import matching
from prl.bench.parts import rows as parts
from prl.bench.programs import Benchmark, find_benchmarks, rows_of_programs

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
    *("thread_team", "training_round", "transport", "multiply_add"),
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


def rows_built_by(build: Callable[[set[str]], None], pattern: str, folder: Path) -> list[Benchmark]:
    """Has `build` make the filter's programs in `folder`, and returns all their rows. Raises BenchmarkError."""
    matching([], pattern)  # refuses a wrong filter before anything is built
    programs = programs_for(pattern)
    targets = programs or {_ALL_PROGRAMS}
    build(targets | {_LIBTORCH} if targets & _LINKED_WITH_LIBTORCH else targets)
    if not programs:
        return find_benchmarks(folder)
    rows = rows_of_programs([folder / name for name in sorted(programs) if (folder / name).exists()])
    if any(_ROW_WITH_LIBTORCH.search(row.name) for row in matching(rows, pattern)):
        build(programs | {_LIBTORCH})
    return rows
