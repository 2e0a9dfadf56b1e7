"""Compares the speedups of two runs of the same rows: how many repeat, and whether one exceeds the cores."""

from __future__ import annotations

from plots.render.formats import NOTHING, interval

from benchmarks.matrix_figure import Matrix, Speedup
from prl.launcher import BenchmarkError
from prl.statistics import Estimate

_TOLERANCE = 0.1


def _estimates(matrix: Matrix) -> dict[str, Estimate]:
    return {
        f"{row}: {mode}": cell.estimate
        for row, cells in matrix.items()
        for mode, cell in cells.items()
        if isinstance(cell, Speedup)
    }


def _text(speedup: Estimate) -> str:
    bounds = interval(speedup)
    if bounds == NOTHING:
        bounds = "(too few repetitions for an interval)"
    return f"{speedup.value:.2f} {bounds}"


def comparison(first: Matrix, second: Matrix, cores: int) -> str:
    """Lines that count and name the cells that do not repeat or are too fast. Raises BenchmarkError."""
    before = _estimates(first)
    pairs = {name: (before[name], after) for name, after in _estimates(second).items() if name in before}
    if not pairs:
        raise BenchmarkError("the two runs have no speedup in common: measure both with the same filter")
    apart = []
    above = []
    for name, (one, other) in pairs.items():
        line = f"  {name}: {_text(one)}, then {_text(other)}"
        if abs(other.value / one.value - 1) > _TOLERANCE:
            apart.append(line)
        if one.low > cores or other.low > cores:
            above.append(line)
    repeating = len(pairs) - len(apart)
    summary = f"{repeating} of {len(pairs)} speedups repeat within {100 * _TOLERANCE:.0f} %."
    if apart:
        summary += " These do not:"
    lines = [summary, *apart]
    lines += [f"Speedups clearly above {cores}, the number of cores: {len(above)}", *above]
    return "\n".join(lines)
