"""What a profile's report prints: the answers, the times of whole trainings, and the PPO document's tables if they fit.

Records without the study `stopwatch`, such as those of earlier releases, print the grid's three tables instead.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from experiments.planning.quick import GRID_STUDY, TABLES_STUDY, is_quick
from plots.pages import stopwatch
from plots.pages.answers import tally_text
from plots.pages.grid import grid_of
from plots.pages.grid_answer import screen_blocks
from plots.pages.grid_summary import largest_transfer_sentence
from plots.pages.headline import THREE_TABLES, answered_tables_of, three_answers
from plots.pages.not_run import without_empty_rows
from plots.pages.scaling_curve import curve_answer
from plots.records import RecordSet
from plots.render.blocks import Block, Paragraph
from plots.render.terminal import blocks_for_terminal
from plots.verdicts.material import Material

# The output is limited to 80 lines, of which `make reproduce` prints two itself.
_LINES = 78
_ONLY_ON_THE_PAGE = ("steps/s,", "ms, Ray with", "final return,", "verdict", "reason")


def _reported_blocks(material: Material) -> list[Block]:
    # The quick profile's output must fit one screen, so it leaves the milliseconds to its page.
    omitted = (*_ONLY_ON_THE_PAGE, "ms,") if is_quick(material.records.plan) else _ONLY_ON_THE_PAGE
    blocks: list[Block] = []
    for answered in answered_tables_of(material, TABLES_STUDY):
        if answered.heading in THREE_TABLES:
            title = answered.table.title.replace("Training speed", answered.heading)
            table = replace(answered.table.without(*omitted), title=f"PPO document: {title}")
            blocks += without_empty_rows([table]) or [Paragraph(f"PPO document: {answered.heading} was not measured.")]
    return blocks


def _largest_transfer(records: RecordSet) -> list[Block]:
    """The headline's modes hardly communicate, so one sentence names the mode of the grid that communicates most."""
    records = records.as_measured(GRID_STUDY)
    grid = grid_of(records)
    sentence = largest_transfer_sentence(grid, records) if grid else ""
    return [Paragraph(sentence)] if sentence else []


def answers_text(material: Material, with_tally: bool = True) -> str:
    """The three answers and the tally. They are one paragraph, which `make reproduce` also prints between its parts."""
    sentences = list(three_answers(answered_tables_of(material, TABLES_STUDY)).items)
    if with_tally and material.claims:
        sentences.append(tally_text(material))
    return "\n".join(blocks_for_terminal([Paragraph(sentence)]) for sentence in sentences)


def screen_text(material: Material, closing: Sequence[str], opening: Sequence[Block] = ()) -> str:
    """The report's text for a terminal. The `opening` and the `closing` are printed even if space is short."""
    records = material.records
    headline = stopwatch.screen_blocks(stopwatch.timed_trainings(records))
    if is_quick(records.plan):
        if headline:
            headline += [*curve_answer(records), *_largest_transfer(records)]
        headline = [*stopwatch.missing_headline(records), *headline]
    answer = headline or screen_blocks(records)
    own = blocks_for_terminal([*opening, *answer])
    if not is_quick(records.plan):
        own = f"{answers_text(material)}\n\n{own}"
    text = "\n\n".join([own, blocks_for_terminal(_reported_blocks(material)), *closing])
    if len(text.splitlines()) <= _LINES:
        return text
    return "\n\n".join([own, "The PPO document's tables are on the page.", *closing])
