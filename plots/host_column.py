"""The column that a released table gets only where its rows span several hosts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from plots.render.blocks import Table


def with_hosts(table: Table, hosts: Sequence[int], position: int, heading: str = "hosts") -> Table:
    """`hosts` has a count for each row. The new column gets the index `position`."""
    if max(hosts, default=1) == 1:
        return table

    def shifted(columns: frozenset[int]) -> frozenset[int]:
        return frozenset(index if index < position else index + 1 for index in columns)

    rows = tuple(
        replace(row, cells=(*row.cells[:position], str(count), *row.cells[position:]))
        for row, count in zip(table.rows, hosts, strict=True)
    )
    return replace(
        table,
        columns=(*table.columns[:position], heading, *table.columns[position:]),
        rows=rows,
        numeric=shifted(table.numeric) | {position},
        with_intervals=shifted(table.with_intervals),
    )
