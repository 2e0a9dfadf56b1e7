"""A figure of labelled estimates, each a dot with its interval."""

from __future__ import annotations

from collections.abc import Sequence

from matplotlib import pyplot as plt

from plots.estimates.measured import FAILED_CHECK, faults_of
from plots.figures.drawing import BLACK, BLUE, style, svg_bytes
from plots.render.blocks import Figure, Table
from plots.render.formats import Bounds
from prl.statistics import Estimate


def labelled_estimates(table: Table) -> list[tuple[str, Estimate]]:
    """Of a table with one column of intervals. The columns before its first figure are the label."""
    found = []
    for row in table.rows:
        label = ", ".join(map(str, row.cells[: min(table.numeric)]))
        found += [(label, cell.estimate) for cell in row.cells if isinstance(cell, Bounds)]
    return found


def interval_figure(
    name: str, quantity: str, estimates: Sequence[tuple[str, Estimate]], mark: float | None = None
) -> list[Figure]:
    """Empty without estimates. A dotted line stands at `mark`."""
    if not estimates:
        return []
    with style(name):
        drawing, axes = plt.subplots(figsize=(6.0, 0.6 + 0.3 * len(estimates)))
        labels = []
        for at, (label, estimate) in enumerate(estimates):
            axes.plot([estimate.low, estimate.high], [at, at], color=BLUE)
            axes.plot([estimate.value], [at], "o", color=BLUE)
            labels.append(f"{label} ({FAILED_CHECK})" if faults_of(estimate) else label)
        if mark is not None:
            axes.axvline(mark, color=BLACK, linewidth=1, linestyle=":")
        axes.set_yticks(range(len(labels)), labels)
        axes.set_ylim(len(labels) - 0.5, -0.5)
        axes.set_xlabel(f"{quantity}\n(lines show confidence intervals)")
        caption = f"Dots show the {quantity}, and lines show its interval."
        return [Figure(name, svg_bytes(drawing), caption, f"The {quantity}, by configuration")]
