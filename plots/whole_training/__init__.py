"""What a user waits for: whole trainings to a target return by parallel mode, from launch to exit."""

from __future__ import annotations

from collections.abc import Mapping

from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat, Figure, FilesOnly, Heading, Paragraph, Table
from plots.whole_training.headline import NAME, fastest_figure, opening_sentences
from plots.whole_training.rankings import headline_rankings
from plots.whole_training.tables import fastest_table, headline_table
from plots.whole_training.tuned_serial import tuning_sentence

_SERIAL_SETTINGS = (
    "These speedups compare wall time per step, with start-up and evaluation. The serial runs have their presets' "
    "settings, and better settings can save more time than any parallel mode."
)


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    if not headline_rankings(records)[0].whole_training:
        return []
    tuning = tuning_sentence(records)
    return [Answer(tuple(opening_sentences(records))), Caveat(tuning) if tuning else None, fastest_figure(records)]


def readme_tables(records: RecordSet) -> dict[str, Table]:
    return {"headline": headline_table(records), "real": fastest_table(records)}


def overview_section(records: RecordSet, figures: Mapping[str, Figure]) -> list[Block]:
    tables = FilesOnly("", tuple({table.id: table for table in readme_tables(records).values()}.values()))
    figure = figures.get(NAME) or fastest_figure(records)
    limits = Paragraph(f"{_SERIAL_SETTINGS} {tuning_sentence(records)}".strip())
    return [Heading(2, "Whole trainings of a few seconds"), figure, limits, tables] if figure else [tables]
