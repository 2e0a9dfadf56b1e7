"""The first page's section on the documents' claims, with a table for each group of them."""

from __future__ import annotations

from plots.pages.trust import other_verdicts
from plots.pages.verdict_table import claim_sentence, reason_cell, verdict_cell
from plots.render.blocks import Block, Bullets, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING
from plots.render.text import Link
from plots.verdicts import Kind, Verdict
from plots.verdicts.amendments import Amendments
from plots.verdicts.evidence import Judged
from plots.verdicts.groups import ClaimGroup, group_of
from plots.verdicts.material import Material

_TABLES = {
    ClaimGroup.TESTED: ("Tested here", "verdict", "deciding measurement"),
    ClaimGroup.DESCRIPTION: ("Descriptions of a method", "command", "whether it learns"),
    ClaimGroup.NOT_TESTABLE: ("Not testable on this machine", "reason", "measured in its place"),
}
_LEGEND = (
    "A 'listing' is code that a document shows. Bold figures decide a verdict. Timings with added delays decide only "
    "claims about a slow link or a slow worker. Those verdicts are marked 'emulated'. "
    "Another run may change a verdict that is marked 'close'. The mark ‡ says that we changed a criterion or setting "
    "after seeing data, and ¶ that another CPU gave another verdict. The target return of CartPole-v1 is 475, and "
    "that of Pendulum-v1 is -200."
)


def claim_links(material: Material, amendments: Amendments | None) -> dict[str, Link]:
    """Each claim's summary, linked to its evidence. Without `amendments`, the marks ‡ and ¶ are omitted."""
    varying = other_verdicts(material)
    links = {}
    for claim in material.claims:
        experiment = material.experiments[claim.id]
        text = f"{claim.id} {experiment.summary or claim.text}"
        if amendments is not None and group_of(claim, experiment) is ClaimGroup.TESTED:
            amended = any(entry.changes_verdict or not entry.general for entry in amendments.get(claim.id, []))
            text += "‡" * amended + "¶" * (claim.id in varying)
        links[claim.id] = Link(text, f"studies/{material.study_of(claim.id).name}", claim.id)
    return links


def _cells(material: Material, claim: Judged, group: ClaimGroup) -> tuple[str | Verdict, str]:
    """The two cells that follow the claim in its group's table."""
    sentence = claim_sentence(material, claim)
    if group is ClaimGroup.TESTED:
        return verdict_cell(claim.verdict), sentence
    reason = reason_cell(claim)
    measured = sentence.removesuffix(reason).strip() or NOTHING
    if claim.verdict.kind is Kind.NOT_RUN:
        reason, measured = "This run did not measure it.", NOTHING
    if group is ClaimGroup.DESCRIPTION:
        return f"`{material.experiments[claim.id].parameters['command']}`", measured
    return reason, measured


def _proposal(claim: Judged, link: Link) -> str:
    return f"{link} (not measured in this run)" if claim.verdict.kind is Kind.NOT_RUN else link


def claim_blocks(material: Material, amendments: Amendments) -> list[Block]:
    links = claim_links(material, amendments)
    grouped: dict[ClaimGroup, list[Judged]] = {group: [] for group in ClaimGroup}
    for claim in material.claims:
        grouped[group_of(claim, material.experiments[claim.id])].append(claim)
    names = ", ".join(f"{name} ({document})" for document, name in sorted(material.documents.names.items()))
    blocks: list[Block] = [Heading(2, "Claims"), Paragraph(f"The documents are: {names}. {_LEGEND}")]
    blocks.append(Paragraph(Link("Another page has the earlier criteria, and other CPUs' verdicts.", "amendments")))
    for group, (title, *columns) in _TABLES.items():
        if rows := tuple(Row((links[claim.id], *_cells(material, claim, group))) for claim in grouped[group]):
            blocks.append(Table(f"claims_{group.name.lower()}", title, ("claim", *columns), rows))
    blocks.append(Paragraph("The PPO document also proposes future work, which gets no verdict:"))
    return [*blocks, Bullets(tuple(_proposal(claim, links[claim.id]) for claim in grouped[ClaimGroup.PROPOSAL]))]
