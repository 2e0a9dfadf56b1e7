"""A study's results, in the order that the [page] of its file gives them."""

from __future__ import annotations

from prl.study.documents import Documents
from prl.study.planning.page import Outline
from prl.study.planning.study import Study
from plots.pages.standard import page as standard
from prl.report.records import RecordSet
from plots.render.blocks import Block, Details, Figure, FilesOnly, Heading, Paragraph, Table
from plots import Stated, own_function
from plots.tables.declared import filled_table


def _name(block: Block) -> str:
    if isinstance(block, Table):
        return block.id
    return block.name if isinstance(block, Figure) else ""


def _without(blocks: list[Block], outline: Outline) -> list[Block]:
    kept: list[Block] = []
    for block in blocks:
        if isinstance(block, Details):
            kept.append(Details(block.summary, tuple(_without(list(block.blocks), outline))))
        elif _name(block) and outline.omitted(_name(block)):
            kept.append(FilesOnly("", (block,)))
        else:
            kept.append(block)
    return kept


def section_blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    """The blocks of a study's results. Tables and figures that its [page] does not name are saved but not shown."""
    if whole_section := own_function(study, "blocks"):
        return list(whole_section(study, documents, records, stated))
    outline = study.outline
    if outline is None:
        return standard.blocks(study, documents, records, stated)
    made: list[Block] = [filled_table(table, records) for table in study.views]
    if special_blocks := own_function(study, "special_blocks"):
        made += filter(None, special_blocks(study, documents, records))
    folded = {name for fold in outline.folds for name in fold.shows}
    opening = {"", outline.figure, outline.table, *outline.also_open} - folded
    blocks = [block for block in made if _name(block) in opening]
    if study.standard:
        blocks += _without(standard.standard_blocks(study, records), outline)
    for fold in outline.folds:
        blocks.append(Heading(3, fold.title))
        blocks += [Paragraph(fold.text)] if fold.text else []
        blocks += [block for name in fold.shows for block in made if _name(block) == name]
        blocks += [stated(study.experiment(name)) for name in fold.criteria]
    return [*blocks, FilesOnly("", tuple(block for block in made if _name(block) not in opening | folded))]
