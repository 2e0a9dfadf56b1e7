"""The page on the run as a whole: every figure of the documents, failures, the machine and the files."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from prl.report.estimates.measured import Measured
from plots.pages import settings
from plots.pages.mode_names import with_renamed_cells
from plots.pages.stale import stale_blocks
from plots.pages.verdict_table import with_reason_column
from prl.report.records import RecordSet
from plots.render.blocks import Block, Bullets, Heading, Listing, Paragraph, Row, Table
from plots.render.formats import number
from plots.render.text import Link, literal
from plots.verdicts.material import Material
from plots.verdicts.summary import summary_table
from prl.modes import with_usual_spelling


def failure_blocks(records: RecordSet) -> list[Block]:
    """The section on failed runs. It omits the runs that were skipped after their configuration had failed."""
    reasons = dict(records.plan["failures"])
    seen = set()
    commands = []
    for run in records.plan["runs"]:
        if run["record"] not in reasons:
            continue
        failure = (run["cell"], reasons[run["record"]])
        if failure in seen:
            del reasons[run["record"]]
        elif run.get("command"):
            commands.append(literal(with_usual_spelling(run["command"])))
        seen.add(failure)
    if not reasons:
        return []
    failures = tuple(literal(f"{record.rpartition('-')[0]}: {why}") for record, why in sorted(reasons.items()))
    blocks: list[Block] = [Heading(2, "Runs that failed"), Bullets(failures)]
    if commands:
        text = "After a failure, a configuration's remaining runs are skipped. To repeat the failed runs:"
        blocks += [Paragraph(text), Listing(tuple(commands))]
    return blocks


def failed_check_blocks(estimates: Iterable[Measured]) -> list[Block]:
    """The section on the estimates that fail a check (python/prl/report/estimates/checks.py); empty if all pass."""
    rows = tuple(
        Row((literal(estimate.id), number(estimate.value), literal("; ".join(estimate.faults))))
        for estimate in estimates
        if estimate.faults
    )
    if not rows:
        return []
    return [
        Heading(2, "Failed checks"),
        Paragraph("These estimates decide nothing, because something is wrong with their measurement."),
        Table("failed_checks", "Estimates that fail a check", ("estimate", "figure", "fault"), rows, frozenset({1})),
    ]


def closing_blocks(material: Material) -> list[Block]:
    records = material.records
    files = (
        "`estimates.json` has every estimate unrounded, with its baseline and the outcome of its checks.",
        "`verdicts.json` has every verdict with its evidence and amendments.",
        "`tables/` has every table as CSV, and each study's commands.",
        "`make plots RESULTS=FOLDER` rebuilds all pages from `FOLDER/records`, byte for byte.",
    )
    return [
        *failure_blocks(records),
        Heading(2, "Machine and versions"),
        Paragraph(settings.profile_text(records)),
        *settings.machine_blocks(records),
        *stale_blocks(records),
        Heading(2, "Files"),
        Bullets(files),
    ]


def run_page(material: Material) -> list[Block]:
    documents = material.documents
    summary = summary_table(material.experiments, documents, material.records)
    return [
        Heading(1, "All figures, machine and files"),
        Bullets((Link("Back to the overview", "report"),)),
        Heading(2, "The documents"),
        Bullets(
            tuple(f"**{documents.names.get(key, key)}** ({key}): {text}" for key, text in documents.titles.items())
        ),
        Heading(2, "Their figures"),
        Paragraph(
            "A figure is **matched** when our 95 % interval lies within 10 % of it. When the interval lies wholly "
            "outside, it is **exceeded** on the better side and **not reached** on the worse. Timings get these "
            "verdicts only from our reconstruction of the document's program, with real steps. "
            "They depend on the machine. Rows with more busy workers than cores are oversubscribed and get no "
            "verdict on speed."
        ),
        with_reason_column(replace(with_renamed_cells(summary), data=summary)),
        *failed_check_blocks(material.estimates),
        *(block for hook in material.hooks("run_section") for block in hook(material.records)),
        *closing_blocks(material),
    ]
