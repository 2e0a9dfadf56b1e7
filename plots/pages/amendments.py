"""The page that lists the criteria which were changed after data was seen, and their CSV tables by experiment."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from plots.render.blocks import Block, Bullets, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING
from plots.render.text import Link
from plots.verdicts.amendments import Amendment, Amendments

AMENDMENTS_TITLE = "Amendments"


def amendment_table(experiment: str, amendments: list[Amendment]) -> Table:
    rows = []
    for entry in amendments:
        outcomes = (entry.then or NOTHING, entry.outcome or NOTHING)
        rows.append(Row((entry.earlier, entry.reason, entry.commit or "after f21396c9", *outcomes)))
    columns = ("earlier criterion", "why it changed", "commit", "outcome then", "its outcome on these records")
    return Table(f"{experiment}.amendments", "Amended after data was seen", columns, tuple(rows))


def _amendment_blocks(by_experiment: dict[str, Amendment]) -> list[Block]:
    stated = next(iter(by_experiment.values()))
    parts = {
        "Earlier criterion": stated.earlier,
        "Why it changed": stated.reason,
        "Commit": stated.commit,
        "Outcome at that time": stated.then,
        "Another verdict by the earlier criterion": ", ".join(
            name for name, entry in by_experiment.items() if entry.changes_verdict
        ),
    }
    return [
        Heading(3, "The method of all studies" if stated.general else ", ".join(by_experiment)),
        Bullets(tuple(f"**{label}:** {text}" for label, text in parts.items() if text)),
    ]


def amendments_page(amendments: Amendments, trust: Sequence[Block] = ()) -> list[Block]:
    """`trust` says what the amendments and other CPUs mean for a run's verdicts."""
    distinct: dict[tuple[str, ...], dict[str, Amendment]] = defaultdict(dict)
    for experiment, entries in sorted(amendments.items()):
        for entry in entries:
            distinct[entry.earlier, entry.reason, entry.commit, entry.then][experiment] = entry
    return [
        Heading(1, AMENDMENTS_TITLE),
        Bullets((Link("Back to the overview", "report"),)),
        Paragraph(
            "An amendment is a change to a criterion or a setting that was made after its data had been seen. "
            "Each stands under the claims and tables that it affects. Where the earlier criterion can judge these "
            "records, `verdicts.json` and `tables/STUDY/CLAIM.amendments.csv` have its outcome with the figures."
        ),
        *trust,
        Heading(2, "What was changed"),
        *(block for by_experiment in distinct.values() for block in _amendment_blocks(by_experiment)),
    ]
