"""The table that decides a study's claims: each verdict beside a measurement that gives it."""

from __future__ import annotations

from collections.abc import Sequence

from plots.estimates.measured import FAILED_CHECK
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING
from plots.render.text import Link
from plots.verdicts import EMULATED, Kind, Verdict
from plots.verdicts.evidence import Evidence, Judged
from plots.verdicts.material import Material

# fair_verdict() gives these reasons to the evidence of a criterion that cannot refute its claim.
_OUTCOMES = {"criterion met": Kind.CONFIRMED, "criterion missed": Kind.REFUTED}
_REASONS = {
    "n = ": "There are too few runs.",
    "no interval": "The runs give no interval.",
    FAILED_CHECK: "A measurement failed a check.",
    "measured;": "The document claims nothing.",
    "oversubscribed": "The runs had more busy workers than cores.",
    "our threshold missed": "Our threshold was missed, but the document names none.",
}
_USUAL_REASONS = {
    Kind.INCONCLUSIVE: "An interval includes its threshold.",
    Kind.MIXED: "One part is confirmed and another is refuted.",
}


def verdict_cell(verdict: Verdict) -> Verdict:
    """The verdict without its reason, but marked if it is emulated or close."""
    marks = {EMULATED: EMULATED in verdict.reason, "close": verdict.is_close}
    marked = Verdict(verdict.kind, ", ".join(mark for mark, applies in marks.items() if applies))
    return Verdict(verdict.kind, words=verdict.kind.value) if verdict.kind is Kind.NOT_JUDGED else marked


def reason_cell(claim: Judged) -> str:
    """One sentence. Why a claim was not run can be long, and stands in its evidence."""
    reason = claim.verdict.reason
    if claim.verdict.kind is Kind.NOT_RUN:
        return NOTHING
    if reason in ("", EMULATED):
        return claim.note or _USUAL_REASONS.get(claim.verdict.kind, NOTHING)
    sentence = f"{reason[0].upper()}{reason[1:]}."
    return next((known for start, known in _REASONS.items() if reason.startswith(start)), sentence)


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
            rows.append(Row((link, *cells, verdict_cell(claim.verdict), reason_cell(claim))))
    title = "The documents' claims, each with one of the measurements that decide it"
    columns = ("claim", "setting", "quantity", "measured", "n", "verdict", "reason")
    return Table("verdicts", title, columns, tuple(rows), frozenset({3, 4}), frozenset({3}))
