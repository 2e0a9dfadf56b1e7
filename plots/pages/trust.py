"""How far a run's verdicts can be trusted: which ones an earlier criterion did not give, or another CPU did not."""

from __future__ import annotations

import csv
import tomllib

from prl.study.definitions import FOLDER
from plots.pages.answers import stated_claims
from plots.pages.claim_sentences import measurement_sentence
from plots.pages.verdict_table import deciding_evidence
from prl.report.records.stored import STORED
from plots.render.blocks import Block, Bullets, Heading, Paragraph, Row, Table
from plots.render.text import literal
from plots.verdicts import Kind
from plots.verdicts.amendments import Amendments
from plots.verdicts.evidence import Judged
from plots.verdicts.groups import ClaimGroup, group_of
from plots.verdicts.material import Material

STORED_VERDICTS = STORED / "verdicts_by_cpu.csv"
_COLUMNS = ("claim", "cpu", "cores", "commit", "verdict", "measurement")
_CHANGED = "We changed those criteria after we had seen data. Changes that only added runs are not counted."
_OTHER_CPUS = "Those runs were judged by the same criteria, but their commits, and perhaps their seeds, differ too."


def _tested_here(material: Material) -> list[Judged]:
    return [claim for claim in material.claims if group_of(claim, material.experiments[claim.id]) is ClaimGroup.TESTED]


def cpu_table(material: Material) -> Table:
    """The run's verdicts as rows of STORED_VERDICTS. A run that tests no frozen criterion has none."""
    plan = material.records.plan
    run = (literal(plan["machine"]["cpu"]), str(material.records.usable_cores), literal(plan["build"]["commit"]))
    rows = []
    for claim in _tested_here(material) if material.tested else ():
        sentences = [measurement_sentence(claim.id, row) for row in deciding_evidence(claim)]
        rows.append(Row((claim.id, *run, claim.verdict.kind.value, " ".join(sentences))))
    return Table("verdicts_by_cpu", "The verdicts of this run, with its CPU", _COLUMNS, tuple(rows))


def other_verdicts(material: Material) -> dict[str, list[Row]]:
    """Maps each claim that got another verdict on a stored CPU to its rows: this run's, and then those CPUs'."""
    lines = STORED_VERDICTS.read_text(encoding="utf-8").splitlines() if STORED_VERDICTS.is_file() else []
    stored = [Row(tuple(literal(line[column]) for column in _COLUMNS)) for line in csv.DictReader(lines)]
    found = {}
    for own in cpu_table(material).rows:
        claim, cpu, _, _, verdict, _ = own.cells
        of_claim = [row for row in stored if row.cells[0] == claim and row.cells[1] != cpu]
        if others := [row for row in of_claim if row.cells[4] != verdict]:
            found[str(claim)] = [Row(own.cells, strong=True), *others]
    return found


def _criterion_blocks(material: Material, amendments: Amendments) -> list[Block]:
    trust = tomllib.loads((FOLDER / "amendments.toml").read_text(encoding="utf-8"))["trust"]
    confirmed = [claim.id for claim in stated_claims(material.claims) if claim.verdict.kind is Kind.CONFIRMED]
    rejudged = {name for name, entries in amendments.items() if any(entry.changes_verdict for entry in entries)}
    named = [name for name in confirmed if name in rejudged or name in trust["unconfirmed"]]
    blocks: list[Block] = []
    if named:
        finding = "An earlier criterion or setting did not give these confirmations:"
        blocks.append(Paragraph(f"**{finding}** {', '.join(named)}. {_CHANGED}"))
    if doubts := tuple(f"{name} {doubt}" for name, doubt in trust["least"].items() if name in confirmed):
        blocks += [Paragraph("These confirmations deserve the least trust:"), Bullets(doubts)]
    if untested := [claim.id for claim in _tested_here(material) if claim.id not in material.tested]:
        blocks.append(Paragraph(f"This run is no test on new seeds of today's criteria for {', '.join(untested)}."))
    return blocks


def trust_blocks(material: Material, amendments: Amendments) -> list[Block]:
    blocks = [Heading(2, "How far the verdicts can be trusted"), *_criterion_blocks(material, amendments)]
    if differing := other_verdicts(material):
        finding = f"These verdicts came out otherwise on another CPU: {', '.join(differing)}."
        title = "Verdicts that differ between CPUs, with this run's in bold"
        rows = tuple(row for of_claim in differing.values() for row in of_claim)
        blocks += [Paragraph(f"**{finding}** {_OTHER_CPUS}"), Table("other_cpus", title, _COLUMNS, rows)]
    return blocks
