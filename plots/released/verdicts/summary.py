"""Counts the documents' figures, as the overview page of earlier releases did."""

from plots.render.blocks import Table


def distinct_figures(summary: Table) -> int:
    """The number of distinct figures from the source documents in the summary table."""
    return len({(str(row.cells[1]).partition(",")[0], row.cells[2]) for row in summary.rows})
