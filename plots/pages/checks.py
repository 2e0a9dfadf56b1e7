"""What the report's checks of its own estimates found (plots/estimates/checks.py)."""

from __future__ import annotations

from collections.abc import Iterable

from plots.estimates.measured import Measured
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import number
from plots.render.text import literal


def failed_check_blocks(estimates: Iterable[Measured]) -> list[Block]:
    """None if all pass."""
    rows = tuple(
        Row((literal(estimate.id), number(estimate.value), literal("; ".join(estimate.faults))))
        for estimate in estimates
        if estimate.faults
    )
    if not rows:
        return []
    return [
        Heading(2, "Failed checks"),
        Paragraph("These estimates decide nothing, because something is wrong with their measurement."),
        Table("failed_checks", "Estimates that fail a check", ("estimate", "figure", "fault"), rows, frozenset({1})),
    ]
