"""For tables that are made in Python: the cells of an estimate that may be missing, and a table of such cells."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, percent, percent_interval, with_interval
from prl.statistics import Estimate

NO_ESTIMATE = (NOTHING, NOTHING, "0")


def estimate_cells(estimate: Estimate | None, digits: int = 3) -> tuple[str, str, str]:
    """The figure, its interval and its number of replicates."""
    return (number(estimate.value, digits), interval(estimate, digits), str(estimate.n)) if estimate else NO_ESTIMATE


def share_cells(share: Estimate | None) -> tuple[str, str, str]:
    """As estimate_cells(), in per cent."""
    return (percent(share.value), percent_interval(share), str(share.n)) if share else NO_ESTIMATE


def inline_cell(estimate: Estimate | None, digits: int = 3, scale: float = 1.0) -> str:
    return with_interval(estimate.scaled(scale), digits) if estimate else NOTHING


def figures_table(name: str, title: str, columns: Sequence[str], rows: Iterable[Row], texts: int = 1) -> Table:
    """All columns hold figures, apart from the first `texts` and the verdict."""
    numeric = (index for index in range(texts, len(columns)) if columns[index] != "verdict")
    return Table(name, title, tuple(columns), tuple(rows), frozenset(numeric))
