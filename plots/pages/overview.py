"""The first page, with the answers, the documents' tables and the claims, and the page of further findings."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from prl.study.planning.quick import ALGORITHMS_STUDY, GRID_STUDY, STOPWATCH_STUDY
from prl.study.planning.study import Study, built_in_studies
from plots.pages import stopwatch
from plots.pages.answers import failed_check_warnings, opening, stated_claims, tally_table
from plots.pages.claims import claim_blocks, claim_links
from plots.pages.grid_answer import GRID_TITLE, answer_blocks
from plots.pages.headline import answered_tables, brief, document_blocks
from plots.pages.trust import cpu_table, trust_blocks
from plots.pages.verdict_table import claim_reason, verdict_cell
from plots.render.blocks import Block, Bullets, Figure, FilesOnly, Heading, Paragraph, Row, Table
from plots.render.text import Link, literal
from plots.verdicts.amendments import Amendments
from plots.verdicts.material import Material

TITLE = "Parallel reinforcement learning, measured"
FINDINGS_TITLE = "Further findings"


def earlier_release(material: Material) -> list[Block]:
    if all("study" in cell for cell in material.records.plan["cells"].values()):
        return []
    return [Paragraph("**An earlier release made these records.** Its settings may differ; see each study's commands.")]


def claim_tables(material: Material, amendments: Amendments | None) -> list[Table]:
    """A table of claims for each document. Without `amendments`, the marks ‡ and ¶ are omitted."""
    tables = []
    links = claim_links(material, amendments)
    for document, name in material.documents.names.items():
        claims = [claim for claim in material.claims if claim.id.startswith(f"{document}.")]
        rows = {
            claim.id: Row((links[claim.id], verdict_cell(brief(claim.verdict)), claim_reason(material, claim)))
            for claim in claims
        }
        table = Table(document, name, ("claim", "verdict", "reason"), tuple(rows.values()))
        tables.append(replace(table, rows=tuple(rows[claim.id] for claim in stated_claims(claims)), data=table))
    return tables


def _claim_files(material: Material, amendments: Amendments) -> FilesOnly:
    """The tables that were released as CSV files of the first page, which no longer shows them."""
    tables = claim_tables(material, amendments)
    claims = Table("claims", "Claims", tables[0].columns, tuple(row for table in tables for row in table.rows))
    of_cpus = [block for block in trust_blocks(material, amendments) if isinstance(block, Table)]
    return FilesOnly("", (claims, tally_table(material.claims, amendments), *tables, *of_cpus, cpu_table(material)))


def _title(study: Study) -> str:
    return literal(study.title.partition(":")[0])


def _unmeasured(material: Material) -> list[Study]:
    measured = set(map(material.records.study_of, material.records.runs))
    return [study for study in material.studies if study.name not in measured]


def _evidence_blocks(material: Material) -> list[Block]:
    unmeasured = [study.name for study in _unmeasured(material)]
    links = [Link(_title(study), f"studies/{study.name}") for study in material.studies if study.name not in unmeasured]
    links.insert(0, Link("All figures, the machine and the files", "run"))
    links.append(Link("Amendments: criteria that were changed after data was seen", "amendments"))
    blocks: list[Block] = [Heading(2, "Evidence"), Bullets(tuple(links))]
    if names := ", ".join(f"`{name}`" for name in unmeasured):
        blocks.append(Paragraph(f"This run did not measure {names}. Use `make reproduce PROFILE=full ONLY=STUDY`."))
    return blocks


def stored_study_blocks(material: Material, first_page: Path) -> list[Block]:
    """Links from a stored report to its neighbours in results/reference, for the studies that it lacks."""
    stored = first_page.resolve().parent.parent
    links = []
    for study in _unmeasured(material) if stored.name == "reference" else ():
        # The linked page has the study's current title, even if these records are of an earlier version.
        title = _title(built_in_studies().get(study.name, study))
        for page in sorted(stored.rglob(f"{study.name}/{first_page.name}")):
            links.append(Link(title, f"../{page.relative_to(stored).with_suffix('')}"))
    return [Paragraph("Separate runs measured these studies:"), Bullets(tuple(links))] if links else []


def findings_page(material: Material, figures: Mapping[str, Figure]) -> list[Block]:
    """What the studies that serve no document have found. `figures` are those of the studies' pages, by name."""
    return [
        Heading(1, FINDINGS_TITLE),
        Paragraph(Link("Back to the overview", "report")),
        Bullets(opening(material)),
        *(block for hook in material.hooks("overview_section") for block in hook(material.records, figures)),
    ]


def overview_blocks(material: Material, amendments: Amendments, figures: Mapping[str, Figure]) -> list[Block]:
    """The first page. `figures` are those of the studies' pages, by name."""
    records = material.records
    machine = literal(f"{records.usable_cores} cores of {records.plan['machine']['cpu']}")
    failed = []
    if failures := len(records.plan["failures"]):
        failed.append(Paragraph(Link(f"Some runs failed: {failures} have no result.", "run", "Runs that failed")))
    tables = answered_tables(material)
    grid = answer_blocks(records.as_measured(GRID_STUDY), brief=True)
    headline = stopwatch.page_blocks(stopwatch.timed_trainings(records))
    links = [Link(FINDINGS_TITLE, "findings")]
    if grid:
        links.insert(0, Link(GRID_TITLE, "grid"))
    if any(records.study_of(cell) == ALGORITHMS_STUDY for cell in records.runs):
        links.insert(0, Link("Every algorithm on a real task, in every exact mode", f"studies/{ALGORITHMS_STUDY}"))
    if headline:
        links.insert(0, Link("The method, and the table of each training", f"studies/{STOPWATCH_STUDY}"))
    return [
        Heading(1, TITLE),
        Paragraph(
            f"The prl suite timed parallel modes on {machine}, with profile {literal(records.profile['name'])}, and "
            "examined five source documents on parallel RL. Brackets hold 95 % intervals, and 'rough' ones rest on "
            "few independent timings. A training holds a return once five evaluations in a row reach it."
        ),
        *earlier_release(material),
        Heading(2, "Whole trainings in each parallel mode"),
        *(headline or [stopwatch.STOPWATCH]),
        *stopwatch.large_network_blocks(records),
        *failed,
        *map(Paragraph, failed_check_warnings(material)),
        Bullets(tuple(links)),
        *document_blocks(tables, figures),
        *claim_blocks(material, amendments),
        _claim_files(material, amendments),
        *_evidence_blocks(material),
        # The tables of those two pages were released as files of this one.
        FilesOnly("", (*grid, *findings_page(material, figures))),
    ]
