"""Verdicts in a page's tables, each with its reason, and the table that sets a claim beside its measurement."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from prl.report.estimates.measured import FAILED_CHECK
from plots.pages.claim_sentences import FINDINGS, IN_FULL, INSTEAD, measurement_sentence, reworded
from plots.pages.outline import filled
from plots.render.blocks import Block, Details, Row, Table
from plots.render.formats import NOTHING
from plots.render.text import Link
from plots.verdicts import EMULATED, Kind, Verdict
from plots.verdicts.evidence import Evidence, Judged
from plots.verdicts.groups import ClaimGroup, group_of
from plots.verdicts.material import Material
from plots.verdicts.rules import BESIDE

# fair_verdict() gives these reasons to the evidence of a criterion that cannot refute its claim.
_OUTCOMES = {"criterion met": Kind.CONFIRMED, "criterion missed": Kind.REFUTED}
# Short reasons stay beside the verdict, instead of moving to the column of reasons.
_MARKS = ("", NOTHING, BESIDE.reason, "oversubscribed", "control", *_OUTCOMES)
_WITHOUT_WIDTH = re.compile(r"([\d.]+) \[\1, \1\]")  # an interval whose ends are printed like its figure
_REASONS = {
    "n = ": "There are too few runs for a verdict.",
    "no interval": "The runs give no interval.",
    EMULATED: "The steps are emulated.",
    FAILED_CHECK: "A measurement failed a check.",
    "measured;": "The document claims nothing.",
    "oversubscribed": "The runs had more busy workers than cores.",
    "our threshold missed": "Our threshold was missed, but the document names none.",
    "the share mostly shows": "The shares are not comparable, since a whole round takes another time on this machine.",
    "the document lists a GPU": "We assume that the document learned on its GPU, and this run learned on a CPU.",
}


def verdict_cell(verdict: Verdict) -> Verdict:
    """The verdict without its reason, but marked if it is emulated or close."""
    marks = {EMULATED: EMULATED in verdict.reason, "close": verdict.is_close}
    marked = Verdict(verdict.kind, ", ".join(mark for mark, applies in marks.items() if applies))
    unjudged = Verdict(verdict.kind, words=verdict.words or verdict.kind.value)
    return unjudged if verdict.kind is Kind.NOT_JUDGED else marked


def _sentence(reason: str) -> str:
    clauses = reason.replace(f"{EMULATED}, ", "the steps are emulated; ").removesuffix(".")
    sentence = f"{clauses[0].upper()}{clauses[1:]}."
    return next((known for start, known in _REASONS.items() if clauses.startswith(start)), sentence)


def _usual_reason(claim: Judged) -> str:
    if claim.verdict.kind is Kind.MIXED and len(sides := deciding_evidence(claim)) == 2:
        met, missed = (row.what if sides[0].where == sides[1].where else row.where for row in sides)
        return f"The claim is confirmed in one case ({met}) and refuted in another ({missed})."
    undecided = {row.where for row in claim.evidence if row.verdict.kind is Kind.INCONCLUSIVE}
    if claim.verdict.kind is Kind.REFUTED and (refuting := deciding_evidence(claim)):
        setting = refuting[0].where
        if others := sorted(undecided - {setting}):
            return f"The claim is refuted in one case ({setting}) and undecided in another ({others[0]})."
    return "The interval is too wide to decide the claim." if claim.verdict.kind is Kind.INCONCLUSIVE else NOTHING


def reason_cell(claim: Judged) -> str:
    """The verdict's reason in one sentence. Why a claim was not run can be long, so only its evidence says that."""
    reason = claim.verdict.reason
    if claim.verdict.kind is Kind.NOT_RUN:
        return claim.note or NOTHING
    return (claim.note or _usual_reason(claim)) if reason in ("", EMULATED) else _sentence(reason)


def deciding_evidence(claim: Judged) -> list[Evidence]:
    """A measurement that supports the verdict, preferably a close one if the verdict is close.

    A mixed verdict gets one measurement that confirms the claim and one that refutes it.
    """

    def rank(row: Evidence) -> tuple[bool, bool]:
        is_close = claim.verdict.is_close and bool(row.verdict.open_cells & claim.verdict.open_cells)
        return not is_close, not claim.decided_by.startswith(row.where)

    first: dict[Kind, Evidence] = {}
    for evidence in sorted(claim.evidence, key=rank):
        if evidence.n:
            first.setdefault(_OUTCOMES.get(evidence.verdict.reason, evidence.verdict.kind), evidence)
    kinds = [claim.verdict.kind]
    if claim.verdict.kind is Kind.MIXED:
        kinds = [Kind.CONFIRMED, Kind.REFUTED]
    elif claim.verdict.kind is Kind.INCONCLUSIVE and Kind.INCONCLUSIVE not in first:
        kinds = [Kind.REFUTED]
    return [first[kind] for kind in kinds if kind in first]


def deciding_sentence(claim: Judged) -> str:
    """One sentence with the measurements that decide the verdict, or the verdict's reason if there are none."""
    rows = deciding_evidence(claim)
    confirming = [row for row in claim.evidence if row.verdict.kind is Kind.CONFIRMED]
    if claim.id in IN_FULL:
        rows = [row for row in claim.evidence if row.n and row.verdict.kind is not Kind.NOT_JUDGED]
    elif len(rows) == 2:
        # The two sides of a mixed verdict are easier to compare if they state the same quantity.
        rows[0] = next((row for row in confirming if row.what == rows[1].what), rows[0])
    first, *others = [measurement_sentence(claim.id, row) for row in rows] or [reworded(reason_cell(claim))]
    for other in others:
        first = f"{first.removesuffix('.')}, and {other[0].lower()}{other[1:]}"
    return first


def claim_sentence(material: Material, claim: Judged) -> str:
    """The claim's first sentence in claim_sentences.toml whose estimates the run has, or else its deciding rows."""
    is_testable = group_of(claim, material.experiments[claim.id]) is not ClaimGroup.NOT_TESTABLE
    templates = (FINDINGS if is_testable else INSTEAD).get(claim.id, [])
    if sentences := filled(templates, "", material.estimates):
        return _WITHOUT_WIDTH.sub(r"\1", sentences[0]).replace("NOTE", reworded(claim.note)).strip()
    return deciding_sentence(claim)


def claim_reason(material: Material, claim: Judged) -> str:
    """The claim's sentence with its reason. A sentence of FINDINGS needs none."""
    sentence = claim_sentence(material, claim)
    is_complete = claim.id in FINDINGS and claim.verdict.kind is not Kind.NOT_COMPARABLE
    return sentence if is_complete else figure_and_reason(claim, sentence)


def figure_and_reason(claim: Judged, sentence: str = "") -> str:
    """The claim's sentence, after the reason why it cannot be tested, or before the reason of its verdict."""
    sentence = sentence or deciding_sentence(claim)
    reason = reworded(reason_cell(claim))
    if claim.verdict.kind is Kind.NOT_JUDGED or reason == NOTHING or reason in sentence:
        return sentence
    return f"{reason} {sentence}" if claim.verdict.kind is Kind.NOT_COMPARABLE else f"{sentence} {reason}"


def verdict_table(material: Material, claims: Sequence[Judged]) -> Table:
    """The page states each claim's reason in sentences, and the CSV file has its measurements in columns."""
    rows, shown = [], []
    for claim in claims:
        summary = material.experiments[claim.id].summary or claim.text
        link = Link(f"{claim.id} {summary}", material.study_of(claim.id).name, claim.id)
        shown.append(Row((link, verdict_cell(claim.verdict), claim_reason(material, claim))))
        # What follows a semicolon is a detail, which the claim's own table of evidence shows.
        measured = [(row.where, row.what.split("; ")[0], row.figure, str(row.n)) for row in deciding_evidence(claim)]
        for cells in measured or [(NOTHING, NOTHING, NOTHING, NOTHING)]:
            rows.append(Row((link, *cells, verdict_cell(claim.verdict), reason_cell(claim))))
    title = "The documents' claims, and what was measured"
    columns = ("claim", "setting", "quantity", "measured", "n", "verdict", "reason")
    data = Table("verdicts", title, columns, tuple(rows), frozenset({3, 4}), frozenset({3}))
    return Table("verdicts", title, ("claim", "verdict", "reason"), tuple(shown), data=data)


def _verdict_and_reason(cell: str | Verdict) -> tuple[str | Verdict, str]:
    if isinstance(cell, str) or cell.reason in _MARKS or (cell.reason == EMULATED and cell.kind is not Kind.NOT_JUDGED):
        return cell, NOTHING
    return Verdict(cell.kind, words=cell.kind.value), _sentence(cell.reason)


def with_reason_column(block: Block) -> Block:
    """Moves the reasons of a table's verdicts to a last column. Its CSV file keeps both in one cell."""
    if isinstance(block, Details):
        return replace(block, blocks=tuple(map(with_reason_column, block.blocks)))
    if not isinstance(block, Table) or "verdict" not in block.columns or "reason" in block.columns:
        return block
    at = block.columns.index("verdict")
    rows = []
    for row in block.rows:
        verdict, reason = _verdict_and_reason(row.cells[at])
        rows.append(replace(row, cells=(*row.cells[:at], verdict, *row.cells[at + 1 :], reason)))
    if all(row.cells[-1] == NOTHING for row in rows):
        return block
    return replace(block, columns=(*block.columns, "reason"), rows=tuple(rows), data=block.data or block)
