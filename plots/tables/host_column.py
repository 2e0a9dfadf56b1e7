"""Adds the number of hosts to a table or to a curve's label, where runs span several hosts."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from plots.render.blocks import Table


def hosts_suffix(hosts: Iterable[int]) -> str:
    """The end of the label of a curve whose points have these numbers of hosts."""
    counts = sorted(set(hosts) - {1})
    if not counts:
        return ""
    return f", {counts[0]} hosts" if len(counts) == 1 else f", {counts[0]} to {counts[-1]} hosts"


def with_hosts(table: Table, hosts: Sequence[int], position: int, heading: str = "hosts") -> Table:
    """The table with each row's count of `hosts` in a new column at `position`, unless all counts are 1."""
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
