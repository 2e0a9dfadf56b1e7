"""Pointers from a report to the studies that are stored by themselves in results/reference."""

from __future__ import annotations

import os
from pathlib import Path

from plots.pages.shape import NO_ANSWER
from prl.report.records.stored import STORED
from plots.render.blocks import Answer, Block
from plots.render.text import Link


def stored_link(text: str, study: str, folder: Path) -> str:
    """Links the text to the study's stored page if `folder` is below results/, where a relative link works."""
    folder = folder.resolve()
    if not folder.is_relative_to(STORED.parent):
        return text
    page = os.path.relpath(STORED / study / "report", folder)
    if not folder.is_relative_to(STORED):
        # Git has only the Markdown of a stored page, so the HTML of a user's run links to that too.
        page += ".md"
    return Link(text, page)


def with_stored_answer(blocks: list[Block], study: str, folder: Path) -> list[Block]:
    """Points a page that has no answer of its own to the study's stored run, if there is one."""
    if not (STORED / study / "report.md").is_file():
        return blocks
    text = f"A separate run answers this question in `results/reference/{study}/report.md`."
    pointer = Answer((stored_link(text, study, folder),))
    return [pointer if block == NO_ANSWER else block for block in blocks]
