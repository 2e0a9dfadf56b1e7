"""All counts of one side: its runs' and its loops'."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from benchmarks.regress.building import Side
from benchmarks.regress.loop_counts import count_loops, count_rank_loops
from benchmarks.regress.run_counts import CELLS, count_run, count_runs
from prl.launcher import BenchmarkError


@dataclass
class Counted:
    """`notes`: what was not counted, and why."""

    counts: dict[str, float] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    failures: dict[str, str] = field(default_factory=dict)


def count_side(side: Side, strict: bool) -> Counted:
    """`strict`: whether what can't be counted raises BenchmarkError, or is left out and noted."""
    counted = Counted()

    def local_loops() -> dict[str, float]:
        loops = count_loops(side.steady_loops)
        if loops.why:
            counted.notes.append(loops.why)
            return dict(loops.allocations)
        return {**loops.allocations, **loops.instructions}

    parts: dict[str, Callable[[], Mapping[str, float]]] = {f"run: {cell}": partial(count_run, side.prl, cell) for cell in CELLS}
    parts["allocations: one process"] = local_loops
    parts["allocations: MPI ranks"] = partial(count_rank_loops, side.steady_loops)
    for name, count in parts.items():
        try:
            counted.counts.update(count())
        except BenchmarkError as error:
            if strict:
                raise
            counted.failures[name] = str(error)
            counted.notes.append(str(error))
    return counted


def count_tree(build: Path) -> Counted:
    """Of a build that is there: nothing is built, and no instructions, which depend on the compiler. Raises
    BenchmarkError."""
    side = Side("head", "", build, build)
    counted = Counted({name: float(value) for name, value in count_runs(side.prl).items()})
    loops = count_loops(side.steady_loops)
    counted.counts |= loops.allocations | count_rank_loops(side.steady_loops)
    return counted
