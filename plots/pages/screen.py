"""What a profile's report prints: the stopwatch's answer and tables, and then the PPO report's if there is room.

Records without the stopwatch, such as those of earlier releases, print the grid's three tables in its place.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from experiments.planning.quick import TABLES_STUDY, is_quick
from plots.pages import stopwatch
from plots.pages.grid_answer import screen_blocks
from plots.pages.headline import THREE_TABLES, answered_tables_of
from plots.pages.not_run import without_empty_rows
from plots.render.blocks import Block, Paragraph
from plots.render.terminal import blocks_for_terminal
from plots.verdicts.material import Material

# `make reproduce` adds two lines of its own, and may print 80.
_LINES = 78
_ONLY_ON_THE_PAGE = ("steps/s,", "ms,", "final return,", "verdict", "reason")


def _reported_blocks(material: Material) -> list[Block]:
    blocks: list[Block] = []
    for answered in answered_tables_of(material, TABLES_STUDY):
        if answered.heading in THREE_TABLES:
            title = answered.table.title.replace("Training speed", answered.heading)
            table = replace(answered.table.without(*_ONLY_ON_THE_PAGE), title=f"PPO report: {title}")
            blocks += without_empty_rows([table]) or [Paragraph(f"PPO report: {answered.heading} was not measured.")]
    return blocks


def screen_text(material: Material, closing: Sequence[str]) -> str:
    """The `closing` paragraphs are always printed."""
    records = material.records
    headline = stopwatch.screen_blocks(stopwatch.timed_trainings(records))
    if is_quick(records.plan):
        headline = [*stopwatch.missing_headline(records), *headline]
    own = blocks_for_terminal(headline or screen_blocks(records))
    text = "\n\n".join([own, blocks_for_terminal(_reported_blocks(material)), *closing])
    if len(text.splitlines()) <= _LINES:
        return text
    return "\n\n".join([own, "The PPO report's tables are on the page.", *closing])
