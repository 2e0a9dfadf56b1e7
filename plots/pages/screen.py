"""What a profile's report prints: the answers, the times of whole trainings, and the PPO document's tables if they fit.

A quick run prints the tables first, and ends with the headline.
Records without the study `stopwatch`, such as those of earlier releases, print the grid's three tables instead.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from prl.study.planning.quick import GRID_STUDY, TABLES_STUDY, is_quick
from plots.pages import stopwatch
from plots.pages.grid import grid_of
from plots.pages.grid_answer import screen_blocks
from plots.pages.grid_summary import largest_transfer_sentence
from plots.pages.headline import THREE_TABLES, answered_tables_of, three_answers
from plots.pages.not_run import without_empty_rows
from plots.pages.phase_bars import bars_text
from plots.pages.scaling_curve import curve_screen_blocks
from plots.pages.settings import cores_and_cpu, steal_sentences
from plots.pages.standard import copies, whole_runs
from plots.pages.standard.groups import Group
from prl.report.records import RecordSet
from plots.render.blocks import Block, Paragraph, Table
from plots.render.footnote import ROUGH_NOTE, with_rough_marks
from plots.render.terminal import blocks_for_terminal
from plots.render.text import literal
from plots.verdicts.material import Material

# The output is limited to 80 lines, of which `make reproduce` prints two itself.
_LINES = 78
QUICK_WIDTH = 80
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
    """The three answers, and with `with_tally` a pointer to the claims. `make reproduce` prints them between parts."""
    sentences = list(three_answers(answered_tables_of(material, TABLES_STUDY)).items)
    if with_tally and material.claims:
        sentences.append("**Claims:** The report lists the documents' claims, and says which of them this run tests.")
    return "\n".join(blocks_for_terminal([Paragraph(sentence)]) for sentence in sentences)


def _with_rough_marks(block: Block) -> Block:
    if isinstance(block, Table):
        rows = [replace(row, cells=tuple(with_rough_marks(str(cell)) for cell in row.cells)) for row in block.rows]
        return replace(block, rows=tuple(rows))
    return Paragraph(with_rough_marks(block.text)) if isinstance(block, Paragraph) else block


def _quick_tables(material: Material) -> str:
    records = material.records
    blocks = [*_reported_blocks(material), *_largest_transfer(records)]
    blocks += [*curve_screen_blocks(records), *stopwatch.large_network_blocks(records)]
    marked = list(map(_with_rough_marks, blocks))
    if marked != blocks:
        marked.append(Paragraph(ROUGH_NOTE))
    return blocks_for_terminal(marked, QUICK_WIDTH)


def headline_text(group: Group) -> str:
    """The answer with which a quick run ends. With the run's last lines, it fits a terminal of 80x24."""

    def wrapped(*sentences: str) -> str:
        return "\n".join(blocks_for_terminal([Paragraph(sentence)], QUICK_WIDTH) for sentence in sentences)

    task = f"{literal(group.title)} to a return of {group.measured[0].target:,g}"
    limits = ["The limit is by Amdahl's law.", *copies.sentences(group, brief=True)]
    steal = steal_sentences(group.records, (cell.name for cell in group.measured))
    remarks = " ".join([*limits, *whole_runs.row_remarks(group), *steal])
    findings = wrapped(*whole_runs.fastest_sentences(group), *whole_runs.gpu_sentences(group), remarks)
    return "\n".join([wrapped(task, f"on {cores_and_cpu(group.records)}"), bars_text(group), "", findings])


def screen_text(material: Material, closing: Sequence[str], opening: Sequence[Block] = ()) -> str:
    """The report's text for a terminal. The `opening` and the `closing` are printed even if space is short."""
    records = material.records
    trainings = stopwatch.timed_trainings(records)
    if is_quick(records.plan) and trainings:
        warnings = blocks_for_terminal(opening, QUICK_WIDTH)
        return "\n\n".join(filter(None, [_quick_tables(material), warnings, headline_text(trainings[0]), *closing]))
    headline = stopwatch.screen_blocks(trainings)
    if is_quick(records.plan):
        headline = stopwatch.missing_headline(records)
    answer = headline or screen_blocks(records)
    own = blocks_for_terminal([*opening, *answer])
    if not is_quick(records.plan):
        own = f"{answers_text(material)}\n\n{own}"
    text = "\n\n".join([own, blocks_for_terminal(_reported_blocks(material)), *closing])
    if len(text.splitlines()) <= _LINES:
        return text
    return "\n\n".join([own, "The PPO document's tables are on the page.", *closing])
