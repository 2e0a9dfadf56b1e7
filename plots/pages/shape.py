"""The layout of every study's page: question, answer, one figure, one table, method, commands, the rest collapsed."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypeVar

from plots.pages.not_run import without_rows_not_run
from plots.render.blocks import (
    Answer,
    Block,
    Bullets,
    Caveat,
    Command,
    Details,
    Figure,
    Heading,
    MethodNotes,
    Question,
    Recommendation,
    Table,
    TableCommand,
    all_blocks,
)

_Kind = TypeVar("_Kind")
_SECTION_LEVEL = 3
NO_ANSWER = Answer(("These records do not answer this question.",))


@dataclass(frozen=True)
class Shape:
    opening: list[Block]
    results: list[Block]
    method: list[Block]
    further: list[Block]


def _all(blocks: Sequence[Block], kind: type[_Kind]) -> list[_Kind]:
    return [block for block in blocks if isinstance(block, kind)]


def is_of_stopwatch(block: Block) -> bool:
    return isinstance(block, TableCommand) or (isinstance(block, Table) and ".stopwatch_" in block.id)


def _folded(blocks: Sequence[Block]) -> list[Block]:
    """Makes a collapsed section of the blocks under each heading. A subsection's title also names its section."""
    section = "The main experiment"
    parts: list[tuple[str, list[Block]]] = [(section, [])]
    for block in blocks:
        if not isinstance(block, Heading):
            parts[-1][1].append(block)
        elif block.level <= _SECTION_LEVEL:
            section = block.text
            parts.append((section, []))
        else:
            parts.append((f"{section}: {block.text.lower()}", []))
    folds: list[Block] = []
    for title, inside in parts:
        kept = without_rows_not_run(inside)
        if any(isinstance(block, Table | Figure | Bullets) for block in all_blocks(kept)):
            folds.append(Details(title, tuple(kept)))
    return folds


def shaped(section: Sequence[Block], figure: str = "", table: str | None = "", also_open: Sequence[str] = ()) -> Shape:
    """Arranges a section's blocks around its first question and the named figure and table.

    If the figure or table is missing, the first one takes its place. If `table` is None, all tables are collapsed.
    """
    figures = sorted(_all(section, Figure), key=lambda block: block.name != figure)
    tables = [block for block in _all(section, Table) if table is not None and without_rows_not_run([block])]
    tables.sort(key=lambda block: block.id != table)
    shown: list[Block] = [*figures[:1], *tables[:1]]
    # A table of speedups that is not collapsed is followed by the table of their overheads.
    explanations = [block.id.removesuffix(".speedup") + ".losses" for block in tables[:1]]
    shown += [block for block in tables[1:] if block.id in explanations]
    named = {block.name: block for block in figures} | {block.id: block for block in tables}
    shown += [named[name] for name in also_open if name in named and named[name] not in shown]
    shown = [*filter(is_of_stopwatch, section), *(block for block in shown if not is_of_stopwatch(block))]
    sentences = tuple(item for block in _all(section, Answer) for item in block.items)
    answer = Answer(sentences) if sentences else NO_ANSWER
    advice: list[Block] = [block for block in section if isinstance(block, Recommendation | Command)]
    opening: list[Block] = [*_all(section, Question)[:1], *advice, answer, *dict.fromkeys(_all(section, Caveat))]
    notes = tuple(item for block in _all(section, MethodNotes) for item in block.items)
    method: list[Block] = [Heading(2, "Method"), MethodNotes(notes)] if notes else []
    rest = [block for block in section if not isinstance(block, Question | Answer | Caveat | MethodNotes)]
    further = _folded([block for block in rest if block not in shown + advice])
    return Shape(opening, without_rows_not_run(shown), method, further)
