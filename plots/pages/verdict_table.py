"""The table that decides a study's claims: each verdict beside a measurement that gives it."""

from __future__ import annotations

from collections.abc import Sequence

from plots.pages.headline import brief
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING
from plots.render.text import Link
from plots.verdicts import Kind
from plots.verdicts.evidence import Evidence, Judged
from plots.verdicts.material import Material

# fair_verdict() gives these reasons to the evidence of a criterion that cannot refute its claim.
_OUTCOMES = {"criterion met": Kind.CONFIRMED, "criterion missed": Kind.REFUTED}


def deciding_evidence(claim: Judged) -> list[Evidence]:
    """The first measurement with the claim's own outcome. A mixed claim gets one of each side."""
    first: dict[Kind, Evidence] = {}
    for evidence in sorted(claim.evidence, key=lambda row: row.where != claim.decided_by):
        if evidence.n:
            first.setdefault(_OUTCOMES.get(evidence.verdict.reason, evidence.verdict.kind), evidence)
    kinds = [claim.verdict.kind]
    if claim.verdict.kind is Kind.MIXED:
        kinds = [Kind.CONFIRMED, Kind.REFUTED]
    elif claim.verdict.kind is Kind.INCONCLUSIVE and Kind.INCONCLUSIVE not in first:
        kinds = [Kind.REFUTED]
    return [first[kind] for kind in kinds if kind in first]


def verdict_table(material: Material, claims: Sequence[Judged]) -> Table:
    rows = []
    for claim in claims:
        summary = material.experiments[claim.id].summary or claim.text
        link = Link(f"{claim.id} {summary}", material.study_of(claim.id).name, claim.id)
        measurements = [(row.where, row.what, row.figure, str(row.n)) for row in deciding_evidence(claim)]
        for cells in measurements or [(NOTHING, NOTHING, NOTHING, NOTHING)]:
            rows.append(Row((link, *cells, brief(claim.verdict))))
    title = "The documents' claims, each with one of the measurements that decide it"
    columns = ("claim", "setting", "quantity", "measured", "n", "verdict")
    return Table("verdicts", title, columns, tuple(rows), frozenset({3, 4}), frozenset({3}))
