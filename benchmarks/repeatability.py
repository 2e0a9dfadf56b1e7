"""Compares the speedups of two runs of the same rows: how many repeat, and whether one exceeds the cores."""

from __future__ import annotations

from dataclasses import dataclass

from prl.bench.matrix_figure import Matrix, Speedup
from prl.launcher import BenchmarkError
from prl.report.tables import Row, Table
from prl.statistics import Estimate

_TOLERANCE = 0.1
_COLUMNS = ("row and mode", "first run", "second run")


@dataclass(frozen=True)
class Repeatability:
    common: int  # the speedups that both runs have
    cores: int
    apart: Table
    too_fast: Table
    tolerance: float = _TOLERANCE


def _estimates(matrix: Matrix) -> dict[str, Estimate]:
    return {
        f"{row}: {mode}": cell.estimate
        for row, cells in matrix.items()
        for mode, cell in cells.items()
        if isinstance(cell, Speedup)
    }


def compare_runs(first: Matrix, second: Matrix, cores: int) -> Repeatability:
    """Raises BenchmarkError if the runs have no speedup in common."""
    before = _estimates(first)
    pairs = {name: (before[name], after) for name, after in _estimates(second).items() if name in before}
    if not pairs:
        raise BenchmarkError("the two runs have no speedup in common: measure both with the same filter")
    apart = []
    too_fast = []
    for name, (earlier, later) in pairs.items():
        row = Row([name, earlier, later])
        if abs(later.value / earlier.value - 1) > _TOLERANCE:
            apart.append(row)
        if earlier.low > cores or later.low > cores:
            too_fast.append(row)
    return Repeatability(len(pairs), cores, Table("apart", _COLUMNS, apart), Table("too_fast", _COLUMNS, too_fast))
