"""Takes the rows that did not run out of a page's tables, and lists their reasons."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import replace

from plots.render.blocks import Block, Details, FilesOnly, Heading, Paragraph, Row, Table, all_blocks
from plots.render.formats import NOTHING

_NOT_RUN = re.compile(r"(?:0, )?not run(?:[:,] (?P<reason>.*))?", re.DOTALL)
_OMITTED = "The full profile runs further rows, which the CSV files list."
_TOO_FEW_CORES = re.compile(r"\d+ workers that .* on \d+ cores?")


def _reason(row: Row) -> str | None:
    """Why the row did not run: None if it ran, and empty if it does not say why."""
    if not row.measured:
        for cell in reversed(row.cells):
            if found := _NOT_RUN.fullmatch(str(cell)):
                return _TOO_FEW_CORES.sub("more busy workers than cores", found["reason"] or "")
    return None


def _without_empty_verdicts(table: Table) -> Table:
    """The table without its verdict column, if that only served to say why a row did not run."""
    is_empty = table.columns[-1] == "verdict" and all(row.cells[-1] in ("", NOTHING) for row in table.rows)
    return table.without("verdict") if is_empty else table


def _with_rows(blocks: Iterable[Block], is_kept: Callable[[Row], bool]) -> list[Block]:
    """The blocks with only the kept rows, and without tables or collapsed sections that become empty."""
    kept: list[Block] = []
    for block in blocks:
        if isinstance(block, Table):
            if rows := tuple(filter(is_kept, block.rows)):
                kept.append(_without_empty_verdicts(replace(block, rows=rows)))
        elif isinstance(block, FilesOnly):
            continue
        elif isinstance(block, Details):
            if inside := _with_rows(block.blocks, is_kept):
                kept.append(replace(block, blocks=tuple(inside)))
        else:
            kept.append(block)
    return kept


def without_rows_not_run(blocks: Iterable[Block]) -> list[Block]:
    return _with_rows(blocks, lambda row: _reason(row) is None)


def without_empty_rows(blocks: Iterable[Block]) -> list[Block]:
    """Keeps only the rows that have a measured figure, and the headings that still have something under them."""
    kept: list[Block] = []
    for block in _with_rows(blocks, lambda row: row.measured):
        while kept and isinstance(block, Heading) and isinstance(kept[-1], Heading) and kept[-1].level >= block.level:
            kept.pop()
        kept.append(block)
    return kept


def not_run_blocks(blocks: Iterable[Block]) -> list[Block]:
    """One sentence for the rows that the profile omits, and a table of the other reasons, also from the CSV files."""
    tables = [block for block in all_blocks(blocks) if isinstance(block, Table)]
    counts = Counter(_reason(row) for table in tables for row in table.rows)
    del counts[None]
    if len(counts) > 1:  # A row without a reason belongs to a configuration whose other rows give one.
        del counts[""]
    notes: list[Block] = [Paragraph(_OMITTED)] if counts.pop("not part of this profile", 0) else []
    if rows := tuple(Row((reason or "no record", str(count))) for reason, count in counts.items()):
        notes.append(Table("not_run", "Rows that were not run", ("reason", "rows"), rows, frozenset({1})))
    return notes
