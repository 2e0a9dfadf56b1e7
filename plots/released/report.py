"""Parts of the single-page report that plots.report offered in the first release, for programs that import them."""

from __future__ import annotations

from functools import partial

from plots.pages.overview import overview_blocks
from plots.pages.run import closing_blocks
from plots.pages.study import claim_section, study_section
from plots.render.blocks import Block, Heading, Row, Table
from plots.verdicts.amendments import amendments_of
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material


def claims_table(claims: list[Judged]) -> Table:
    rows = tuple(
        Row((one.id, one.text, "; ".join(f"{e.what}: {e.figure}" for e in one.evidence if e.n), one.verdict))
        for one in claims
    )
    return Table("claims", "Claims", ("claim", "what the document says", "what was measured", "verdict"), rows)


def summary_blocks(material: Material) -> list[Block]:
    return overview_blocks(material, amendments_of(material), {})


def study_blocks(material: Material, only: str = "") -> list[Block]:
    blocks: list[Block] = []
    amendments = amendments_of(material)
    for study in material.studies:
        if only in ("", study.name):
            blocks += [Heading(2, study.title), *study_section(material, amendments, study)]
    return blocks


def claim_blocks(material: Material) -> list[Block]:
    amendments = amendments_of(material)
    return [block for claim in material.claims for block in claim_section(material, amendments, claim)]


def report_blocks(material: Material) -> list[Block]:
    return [*summary_blocks(material), *study_blocks(material), *claim_blocks(material), *closing_blocks(material)]


table_blocks = partial(study_blocks, only="ppo")
tabular_blocks = partial(study_blocks, only="tabular")
reinforce_blocks = partial(study_blocks, only="reinforce")
