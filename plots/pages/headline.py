"""The overview page's section on the source documents' tables, which the studies' `document_tables` make."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from prl.report.estimates.declared import built_in_studies
from plots.pages.claim_sentences import reworded
from plots.pages.standard.notes import listed
from plots.render.blocks import Answer, Block, Figure, Heading, Paragraph, Table
from plots.render.formats import NOTHING
from plots import own_function
from plots.tables.document_table import Answered as Answered
from plots.tables.document_table import brief as brief
from plots.verdicts import Kind, Verdict
from plots.verdicts.material import Material

THREE_TABLES = ("Speedup", "Convergence", "Communication")
_FIRST_ON_THE_PAGE = ("Speedup", "Scaling")
_READING = (
    "'Reported' figures come from a source document. One of these, the PPO document, measures PPO with Ray. A round is "
    "one training iteration. Emulated steps are steps of the environment with an added delay, such as a sleep."
)


def answered_tables_of(material: Material, study: str) -> list[Answered]:
    """The documents' tables that the study measures, if any."""
    known = built_in_studies().get(study)
    document_tables = own_function(known, "document_tables") if known else None
    return list(document_tables(material.experiments, material.documents, material.records)) if document_tables else []


def answered_tables(material: Material) -> list[Answered]:
    return [answered for study in built_in_studies() for answered in answered_tables_of(material, study)]


def three_answers(tables: Sequence[Answered]) -> Answer:
    return Answer(tuple(f"**{table.heading}:** {table.finding}" for table in tables if table.heading in THREE_TABLES))


def _verdict_sentence(outcome: str, reason: str) -> str:
    """The reason, if it can stand for its verdict below a table, and otherwise ''."""
    if reason == NOTHING:
        return ""
    return reason if outcome in (Kind.NOT_COMPARABLE.value, Kind.EXCEEDED.value, Kind.NOT_REACHED.value) else ""


def _as_clause(sentence: str) -> str:
    return f"t{sentence[1:]}" if sentence.startswith("The ") else sentence


def _verdicts_as_text(table: Table) -> str:
    """Sentences that replace the columns of verdicts and reasons, or '' if the table must keep those columns."""
    rows_of_sentence: dict[str, list[str]] = {}
    for label, *_, verdict, reason in (row.cells for row in table.rows):
        if isinstance(verdict, Verdict) and verdict.kind is not Kind.NOT_JUDGED:
            sentence = _verdict_sentence(verdict.short(), str(reason))
            rows_of_sentence.setdefault(sentence, []).append(f"'{label}'")
    if len(rows_of_sentence) == 1:
        return reworded(next(iter(rows_of_sentence)))
    labels_are_unique = len({row.cells[0] for row in table.rows}) == len(table.rows)
    if "" in rows_of_sentence or not labels_are_unique:
        return ""
    return reworded(" ".join(f"For {listed(labels)}, {_as_clause(text)}" for text, labels in rows_of_sentence.items()))


def speedups_first(table: Table) -> Table:
    """Moves steps/s behind the speedups, which a narrow screen would otherwise hide. The CSV file keeps its order."""
    last = ("steps/s", "verdict", "reason")
    order = sorted(range(len(table.columns)), key=lambda index: table.columns[index].startswith(last))
    return replace(table.with_columns(order), data=table.data or table)


def document_blocks(tables: Sequence[Answered], figures: Mapping[str, Figure]) -> list[Block]:
    """The documents' tables, and then their figures. `figures` has those of the studies' pages, by name."""
    blocks: list[Block] = [Heading(2, "The documents' tables"), Paragraph(_READING)]
    for answered in sorted(tables, key=lambda answered: answered.heading not in _FIRST_ON_THE_PAGE):
        table = speedups_first(replace(answered.table.without(*answered.omits), data=answered.table))
        sentence = _verdicts_as_text(table)
        if sentence:
            table = table.without("verdict", "reason")
        blocks.append(Heading(3, f"{answered.heading}, reported and measured"))
        if answered.finding:
            blocks.append(Paragraph(answered.finding))
        blocks.append(table)
        if limits := f"{answered.limit} {sentence}".strip():
            blocks.append(Paragraph(limits))
        blocks += answered.notes
    drawn = [figures[answered.drawing] for answered in tables if answered.drawing in figures]
    return [*blocks, Heading(3, "PPO's learning curves and scaling"), *drawn] if drawn else blocks
