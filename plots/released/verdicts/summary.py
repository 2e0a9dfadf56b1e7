"""A count that earlier first pages gave."""

from plots.render.blocks import Table


def distinct_figures(summary: Table) -> int:
    """How many figures the documents have there."""
    return len({(str(row.cells[1]).partition(",")[0], row.cells[2]) for row in summary.rows})
