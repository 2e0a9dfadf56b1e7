"""The first page: real workloads, the documents' tables, and one line for each claim."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from plots.pages.answers import answers
from plots.pages.headline import answered_tables, brief, document_blocks
from plots.pages.workloads import workload_blocks
from plots.render.blocks import Block, Bullets, Figure, Heading, Paragraph, Row, Table
from plots.render.text import Link, literal
from plots.verdicts.amendments import Amendments
from plots.verdicts.material import Material, what_would_settle

TITLE = "Parallel reinforcement learning, measured"


def earlier_release(material: Material) -> list[Block]:
    if all("study" in cell for cell in material.records.plan["cells"].values()):
        return []
    return [Paragraph("**An earlier release made these records.** Its settings may differ; see each study's commands.")]


def claim_tables(material: Material, amendments: Amendments | None) -> list[Table]:
    """One for each document. Without `amendments` the lines have no marks, which need a legend."""
    rows: dict[str, list[Row]] = {document: [] for document in material.documents.names}
    for claim in material.claims:
        experiment = material.experiments[claim.id]
        text = f"{claim.id} {experiment.summary or claim.text}"
        if amendments is not None:
            amended = any(one.changes_verdict or not one.general for one in amendments.get(claim.id, []))
            amended &= claim.id not in material.tested
            text += "†" * experiment.depends_on_machine + "‡" * amended
        link = Link(text, f"studies/{material.study_of(claim.id).name}", claim.id)
        verdict = replace(claim.verdict, reason="") if claim.verdict.reason.startswith("n = ") else claim.verdict
        if settle := what_would_settle(claim):
            verdict = replace(verdict, words=f"{verdict.short()}; {settle}")
        verdict = brief(verdict)
        if claim.note:
            verdict = replace(verdict, words=f"{verdict.short()}. {claim.note}")
        rows.setdefault(claim.id.partition(".")[0], []).append(Row((link, verdict)))
    names = material.documents.names
    return [Table(key, names.get(key, key), ("claim", "verdict"), tuple(own)) for key, own in rows.items()]


def overview_blocks(material: Material, amendments: Amendments, figures: Mapping[str, Figure]) -> list[Block]:
    """`figures`: those of the studies' pages, by name."""

    def of_study(heading: str, name: str, study: str) -> list[Block]:
        link = Link("The table and the method behind this figure", f"studies/{study}")
        return [Heading(2, heading), figures[name], Bullets((link,))] if name in figures else []

    records, tables = material.records, answered_tables(material)
    machine = literal(f"{records.usable_cores} cores of {records.plan['machine']['cpu']}")
    measured = {records.study_of(cell) for cell in records.runs}
    studies = []
    for study in material.studies:
        title = literal(study.title.partition(":")[0])
        studies.append(Link(title if study.name in measured else f"{title} (no results)", f"studies/{study.name}"))
    claims = claim_tables(material, amendments)
    failures = len(records.plan["failures"])
    failed = [Paragraph(f"**{failures} runs failed or were skipped after a failure.**")] if failures else []
    marks = any("‡" in str(row.cells[0]) for table in claims for row in table.rows)
    amended = " A claim marked ‡ had its criterion or setting amended, and has not been tested on unseen seeds since."
    frozen = " Criteria were frozen before these seeds were run." if material.tested and not marks else ""
    if any(claim.verdict.runs_to_settle for claim in material.claims):
        frozen += " A predicted number of runs includes those already made."
    return [
        Heading(1, TITLE),
        Paragraph(
            f"The prl suite timed parallel modes on {machine}, with profile {literal(records.profile['name'])}, and "
            "tested five source documents on parallel RL. Brackets hold 95 % intervals, and emulated steps have an "
            "added delay."
        ),
        *earlier_release(material),
        *failed,
        Bullets(answers(material, tables)),
        Heading(2, "Real workloads"),
        *workload_blocks(records),
        *of_study("What is faster in which situation", "what-pays", "workers"),
        *of_study("How many workers are worth it", "learning_at_scale_seconds", "learning_at_scale"),
        *document_blocks(tables, figures),
        Heading(2, "Claims"),
        Paragraph(f"A verdict marked † depends on the machine.{amended * marks}{frozen}"),
        *claims,
        Heading(2, "Evidence"),
        Bullets(
            (
                Link("All figures with their numbers of pairs, the placement of the cores, machine and files", "run"),
                *studies,
                Link("Amendments: criteria that were changed after data was seen", "amendments"),
            )
        ),
    ]
