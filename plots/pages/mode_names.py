"""Gives the built-in studies' labels the names of docs/modes.md.

Programs select the rows of CSV files by the labels in the study files, so only pages and figures are renamed.
"""

from __future__ import annotations

import re
from dataclasses import replace

from plots.render.blocks import Block, Details, Table

_PLACE = r"(threads|processes|MPI ranks|MPI)"
_RENAMINGS = (
    (r"threads, a learner thread for each network", "learner threads"),
    (rf"\brollout {_PLACE}", r"\1"),
    (rf"^all-reduce between {_PLACE}$", r"all-reduce \1"),
    (rf"^(\d+ )?{_PLACE}, (all-reduce|pipelined|asynchronous)\b", r"\1\3 \2"),
    # These labels suggest a document's method or program, so the pages say what runs.
    (r"the document's design", "our reconstruction"),
    (r"^distributed sampling$", "asynchronous actors and one learner (IMPALA)"),
    (r"hybrid(: one model after another)", r"data\1"),
    (r"parameter server(, \d workers)", r"server (--agreement all-reduce)\1"),
    (r"own networks(, \d workers)", r"own networks (--agreement server)\1"),
)
# Only these tables set a server beside the architectures survey's, which all-reduce computes.
_TABLES_OF_SERVERS = ("D3.gossip", "D3.c2")
_SERVERS = (
    (r"^parameter server\b", "averaging (--agreement server)"),
    (r"^all-reduce of gradients$", "gradients (--agreement all-reduce)"),
)


def with_usual_names(label: str, table: str = "") -> str:
    usual = label
    for pattern, name in _SERVERS if table in _TABLES_OF_SERVERS else _RENAMINGS:
        usual = re.sub(pattern, name, usual)
    # A link is a string too, and re.sub() may drop its target.
    return label if usual == label else usual


def with_renamed_cells(table: Table) -> Table:
    rows = []
    for row in table.rows:
        cells = tuple(with_usual_names(cell, table.id) if isinstance(cell, str) else cell for cell in row.cells)
        rows.append(replace(row, cells=cells))
    return replace(table, rows=tuple(rows))


def with_renamed_rows(block: Block) -> Block:
    if isinstance(block, Details):
        return replace(block, blocks=tuple(map(with_renamed_rows, block.blocks)))
    return with_renamed_cells(block) if isinstance(block, Table) else block
