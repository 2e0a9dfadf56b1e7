"""The pointer from a table of steps/s to the study that times whole trainings."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path

from plots.render.blocks import Block, Paragraph
from plots.render.text import Link

_RESULTS = Path(__file__).resolve().parents[2] / "results"
_STORED_PAGE = "reference/long_training/report"
STOPWATCH = Paragraph(
    f"Another study times each mode to a target return: read `results/{_STORED_PAGE}.md`, "
    "or run `make reproduce PROFILE=full ONLY=long_training`."
)


def with_stopwatch_link(blocks: Iterable[Block], folder: Path) -> list[Block]:
    """The blocks of a page in `folder`. Only below results/ can a relative link reach the stored page."""
    folder = folder.resolve()
    pointer = STOPWATCH
    if folder.is_relative_to(_RESULTS):
        page = os.path.relpath(_RESULTS / _STORED_PAGE, folder)
        if not folder.is_relative_to(_RESULTS / "reference"):
            # Git has only the Markdown of a stored page, so the HTML of a user's run links to that too.
            page += ".md"
        pointer = Paragraph(Link(STOPWATCH.text, page))
    return [pointer if block == STOPWATCH else block for block in blocks]
