"""A report of selected studies: their names, their first page, and what the terminal shows of them."""

from __future__ import annotations

import difflib
import textwrap
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from itertools import takewhile
from typing import Any

from prl.study.planning.study import FOLDER
from prl.study.planning.study_name import respelt
from plots.pages import settings
from plots.pages.run import failure_blocks
from plots.pages.standard.summary import AmongTables
from prl.report.records import RecordSet
from plots.render.blocks import Block, Bullets, Details, Figure, Heading, Paragraph, Table, TableCommand
from plots.render.terminal import WIDTH, blocks_for_terminal
from plots.render.text import Link, plain


class Note(Paragraph):
    """A sentence below the tables. A terminal sets such sentences as a list, which takes fewer lines."""


def study_names(plan: dict[str, Any]) -> list[str]:
    """The studies that have a page in this plan's report."""
    in_tree = sorted(path.stem for path in FOLDER.glob("*.toml"))
    return list(plan.get("only_studies") or [*in_tree, *plan.get("studies", {})])


def chosen_studies(names: Iterable[str], known: Collection[str]) -> list[str]:
    """The studies that `names` select, where STUDY.GROUP selects its study. Raises ValueError for an unknown name."""
    if len(known) == 1:
        names = [respelt(name, *known) for name in names]
    studies = [name if name in known else name.partition(".")[0] for name in names]
    for study in studies:
        if study not in known:
            (nearest,) = difflib.get_close_matches(study, known, n=1, cutoff=0)
            raise ValueError(f"these records have no study '{study}'; the nearest is '{nearest}'")
    return list(dict.fromkeys(studies))


def relinked(blocks: Iterable[Block], exists: Callable[[str], bool], prefix: str = "") -> list[Block]:
    """Adds `prefix` to all links. A link to a missing page becomes text in a table, and is dropped from a list."""

    def is_dead(text: object) -> bool:
        return isinstance(text, Link) and not exists(text.page)

    def moved(text: Any) -> Any:
        if not isinstance(text, Link):
            return text
        return str(text) if is_dead(text) else Link(text, prefix + text.page, text.anchor)

    kept: list[Block] = []
    for block in blocks:
        if isinstance(block, Table):
            rows = tuple(replace(row, cells=tuple(map(moved, row.cells))) for row in block.rows)
            kept.append(replace(block, rows=rows))
        elif isinstance(block, Details):
            kept.append(replace(block, blocks=tuple(relinked(block.blocks, exists, prefix))))
        elif isinstance(block, Bullets) and block.items:
            if items := tuple(moved(item) for item in block.items if not is_dead(item)):
                kept.append(Bullets(items))
        else:
            kept.append(block)
    return kept


def first_page(records: RecordSet, pages: dict[str, list[Block]]) -> list[Block]:
    """The chosen studies' `pages`, which are keyed by study, as one page."""
    linked = {*pages, "../amendments"}
    blocks = [block for page in pages.values() for block in relinked(page, linked.__contains__, "studies/")]
    files = (
        "`tables/` has every table as CSV, and `figures/` has every figure as SVG.",
        "`estimates.json` has every estimate unrounded, with its baseline and the outcome of its checks.",
        "`prl report FOLDER --format pdf,latex` adds the figures as PDF and the tables as LaTeX.",
    )
    return [
        *blocks,
        *failure_blocks(records),
        Heading(2, "Machine and versions"),
        *settings.machine_blocks(records),
        Heading(2, "Files"),
        Bullets(files),
    ]


def _as_paragraphs(blocks: Iterable[Block]) -> list[Block]:
    printed: list[Block] = []
    for block in blocks:
        printed += map(Paragraph, block.items) if isinstance(block, Bullets) else [block]
    return printed


def page_for_terminal(page: list[Block]) -> str:
    """A page as terminal text: its opening sentences, its open tables, its notes, and whatever follows those."""
    end = max((index + 1 for index, block in enumerate(page) if isinstance(block, Note)), default=len(page))
    title, *body = relinked((block for block in page[:end] if not isinstance(block, Note)), lambda _: False)
    opening = list(takewhile(lambda block: not isinstance(block, Heading | Table | Figure), body))
    printed = [title, *_as_paragraphs(opening)]
    printed += [block for block in body[len(opening) :] if isinstance(block, Table | TableCommand | AmongTables)]
    item = textwrap.TextWrapper(WIDTH, initial_indent="- ", subsequent_indent="  ", break_on_hyphens=False)
    notes = "\n".join(item.fill(plain(block.text)) for block in page if isinstance(block, Note))
    closing = blocks_for_terminal(_as_paragraphs(page[end:]))
    return "\n\n".join(filter(None, [blocks_for_terminal(printed), notes, closing]))
