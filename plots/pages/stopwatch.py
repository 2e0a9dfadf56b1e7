"""The study `stopwatch` on a report's first page and in the terminal, or else a pointer to its stored run."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from prl.study.planning.quick import GRID_STUDY, HEADLINE_GROUP, STOPWATCH_STUDY
from prl.report.estimates.declared import built_in_table
from plots.pages.not_run import without_empty_rows
from plots.pages.phase_bars import phases_figure
from plots.pages.settings import steal_sentences
from plots.pages.standard import copies, whole_runs
from plots.pages.standard.groups import Group, groups_of
from plots.pages.standard.stopwatch import returns_figure
from plots.pages.stored import stored_link
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Details, FilesOnly, Heading, MethodNotes, Paragraph
from plots.render.text import literal
from plots.tables.declared import filled_table

_STORED_PAGE = f"reference/{STOPWATCH_STUDY}/report"
STOPWATCH = Paragraph(
    f"Another study times each mode to a target return: read `results/{_STORED_PAGE}.md`, "
    f"or run `make reproduce ONLY={STOPWATCH_STUDY}`."
)


def with_stopwatch_link(blocks: Iterable[Block], folder: Path) -> list[Block]:
    """Links the STOPWATCH paragraph to the stored page if `folder` is below results/, where a relative link works."""
    pointer = Paragraph(stored_link(STOPWATCH.text, STOPWATCH_STUDY, folder))
    return [pointer if block == STOPWATCH else block for block in blocks]


def timed_trainings(records: RecordSet) -> list[Group]:
    """The study's groups that have runs. Records of earlier releases have none."""
    return [group for group in groups_of(records.as_measured(STOPWATCH_STUDY), STOPWATCH_STUDY) if group.measured]


def missing_headline(records: RecordSet) -> list[Block]:
    """A sentence that says why the whole training on HalfCheetah-v5 was not timed, or [] if it was."""
    reason = records.missing.get(f"{STOPWATCH_STUDY}.{HEADLINE_GROUP}-serial")
    if not reason or timed_trainings(records):
        return []
    return [Paragraph(f"**PPO on HalfCheetah-v5 was not timed:** {reason.rstrip('.')}.")]


def large_network_blocks(records: RecordSet) -> list[Block]:
    """The table of networks on which a GPU can win, unlike on the headline's. It is [] on a machine without a GPU."""
    declared = built_in_table(GRID_STUDY, f"{GRID_STUDY}.large_networks")
    return without_empty_rows([filled_table(declared, records.as_measured(GRID_STUDY))])


def _answer(group: Group) -> str:
    return f"**{literal(group.title)}:** {whole_runs.sentence(group)}"


def page_blocks(groups: list[Group]) -> list[Block]:
    """Each training's answer, and the first training's bars and table with its command."""
    if not groups:
        return []
    first = groups[0]
    steal = steal_sentences(first.records, (cell.name for cell in first.measured))
    remarks = " ".join([*whole_runs.fastest_sentences(first), *copies.sentences(first), *steal])
    table = whole_runs.table(first)
    winner = [cell.name for cell in whole_runs.ranked_rows(first)[:1]]
    rows = tuple(replace(row, strong=cell.name in winner) for cell, row in zip(first.cells, table.rows, strict=True))
    return [
        phases_figure(first),
        *([Paragraph(remarks)] if remarks else []),
        Answer(tuple(map(_answer, groups))),
        replace(table, rows=rows),
        whole_runs.command(first),
        FilesOnly("", (returns_figure(groups),)),
    ]


def method_block(groups: list[Group]) -> Block:
    """How the trainings were timed, for a report in which the study has no page of its own."""
    notes = list(whole_runs.METHOD)
    for group in groups:
        notes += whole_runs.digest_sentences(group)
    return Details("How the whole runs were timed", (MethodNotes(tuple(notes)),))


def after_headline(grid: list[Block]) -> list[Block]:
    """Puts the grid's blocks under a heading of their own, and drops the STOPWATCH paragraph."""
    section: list[Block] = [Heading(2, "The first rounds of four tasks, in more modes")] if grid else []
    for block in grid:
        if isinstance(block, Heading):
            section.append(Heading(block.level + 1, block.text))
        elif block != STOPWATCH:
            section.append(block)
    return section


def screen_blocks(groups: list[Group]) -> list[Block]:
    """The terminal's form of page_blocks(), in which the first training's table follows its sentence."""
    if not groups:
        return []
    first, *others = groups
    answer = " ".join([_answer(first), *copies.sentences(first)])
    blocks: list[Block] = [Paragraph(answer), whole_runs.table(first), whole_runs.command(first)]
    return blocks + [Paragraph(_answer(group)) for group in others]
