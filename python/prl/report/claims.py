"""The one judge of all claims. It compares the intervals of estimates with the limits of prl/study/claims.py."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from fnmatch import fnmatchcase
from typing import Any

from prl.measuring.estimates import FEWEST
from prl.records import VERDICTS_VERSION
from prl.report.estimates.measured import Measured
from prl.report.results import Results, StudyResults
from prl.report.sentences import PLACE
from prl.study.claims import Claim, Part, claims_of, documents_claims
from prl.study.planning.quick import is_quick


class Verdict(StrEnum):
    CONFIRMED = "confirmed"
    REFUTED = "refuted"
    MIXED = "mixed"
    INCONCLUSIVE = "inconclusive"
    NOT_COMPARABLE = "not comparable"
    NOT_RUN = "not run"
    NOT_JUDGED = "not judged"


class Group(StrEnum):
    TESTED = "tested"
    DESCRIPTION = "description"
    NOT_TESTABLE = "not testable"
    PROPOSAL = "proposal"


_UNTESTED = (Verdict.NOT_COMPARABLE, Verdict.NOT_RUN)


@dataclass(frozen=True)
class Evidence:
    """What one estimate says of one part of a claim."""

    part: Part
    estimate: Measured | None
    verdict: Verdict
    reason: str = ""  # why the estimate does not decide


@dataclass(frozen=True)
class Judged:
    id: str
    claim: Claim
    study: str
    verdict: Verdict
    evidence: list[Evidence]
    finding: str

    @property
    def group(self) -> Group:
        if self.claim.proposal:
            return Group.PROPOSAL
        if self.claim.command:
            return Group.DESCRIPTION
        return Group.NOT_TESTABLE if self.verdict in _UNTESTED else Group.TESTED

    @property
    def depends_on_machine(self) -> bool:
        return any(row.estimate and row.estimate.depends_on != "seed" for row in self.evidence)


def _by_interval(part: Part, estimate: Measured) -> Verdict:
    lowest = -math.inf if part.above is None else part.above
    highest = math.inf if part.below is None else part.below
    if (part.above is None or estimate.low > lowest) and (part.below is None or estimate.high < highest):
        return Verdict.CONFIRMED
    if part.reported is not None:
        lowest, highest = (-math.inf, part.reported) if part.above is None else (part.reported, math.inf)
    return Verdict.REFUTED if estimate.high < lowest or estimate.low > highest else Verdict.INCONCLUSIVE


def evidence_of(claim: Claim, part: Part, estimate: Measured) -> Evidence:
    is_timing = estimate.depends_on == "timing"
    if is_timing and estimate.basis != "native" and not claim.emulated:
        return Evidence(part, estimate, Verdict.NOT_COMPARABLE, estimate.basis)
    if is_timing and estimate.oversubscribed and not part.oversubscribed:
        return Evidence(part, estimate, Verdict.NOT_COMPARABLE, "more busy workers than cores")
    if estimate.faults:
        return Evidence(part, estimate, Verdict.INCONCLUSIVE, estimate.mark)
    if estimate.n < FEWEST or math.isnan(estimate.low) or math.isnan(estimate.high):
        return Evidence(part, estimate, Verdict.INCONCLUSIVE, "too few runs")
    return Evidence(part, estimate, _by_interval(part, estimate))


def _evidence_for(claim: Claim, part: Part, estimates: dict[str, Measured]) -> list[Evidence]:
    """The rows that decide a part. If none can, the last alternative's rows say why."""
    found = [Evidence(part, None, Verdict.NOT_RUN)]
    deciding = []
    for pattern in part.ids:
        rows = [evidence_of(claim, part, row) for name, row in estimates.items() if fnmatchcase(name, pattern)]
        found = rows or found
        deciding += [row for row in rows if row.verdict not in _UNTESTED]
        if deciding and part.of:
            break
    return deciding or found


def _of_all(verdicts: Iterable[Verdict]) -> Verdict:
    found = set(verdicts)
    for verdict in _UNTESTED:
        if verdict in found:
            return verdict
    if Verdict.MIXED in found or {Verdict.CONFIRMED, Verdict.REFUTED} <= found:
        return Verdict.MIXED
    if Verdict.REFUTED in found:
        return Verdict.REFUTED
    return Verdict.INCONCLUSIVE if Verdict.INCONCLUSIVE in found else Verdict.CONFIRMED


def _of_any(verdicts: Iterable[Verdict]) -> Verdict:
    """One setting confirms, and only all of them refute."""
    found = set(verdicts)
    for verdict in (Verdict.CONFIRMED, Verdict.INCONCLUSIVE):
        if verdict in found:
            return verdict
    return _of_all(found)


def _verdict_on(claim: Claim, parts: list[Part], estimates: dict[str, Measured]) -> tuple[Verdict, list[Evidence]]:
    verdicts = []
    evidence = []
    for part in parts:
        rows = _evidence_for(claim, part, estimates)
        verdict = (_of_any if part.any else _of_all)(row.verdict for row in rows)
        evidence += rows
        if not (part.optional and verdict in _UNTESTED):
            verdicts.append(verdict)
    return _of_all(verdicts or [Verdict.NOT_RUN]), evidence


def judge(claim: Claim, estimates: dict[str, Measured], profile: str) -> tuple[Verdict, list[Evidence]]:
    """The verdict and its evidence. `estimates` are keyed by the ids that the claim uses."""
    if claim.proposal or claim.command:
        return Verdict.NOT_JUDGED, []
    if not claim.parts:
        return Verdict.NOT_COMPARABLE, []
    verdict, evidence = _verdict_on(claim, claim.parts, estimates)
    is_comparable = profile in claim.profiles or not claim.profiles
    if claim.only_if:
        condition, rows = _verdict_on(claim, claim.only_if, estimates)
        is_comparable = is_comparable and condition is Verdict.CONFIRMED
        evidence = rows + evidence
    return verdict if is_comparable or verdict in _UNTESTED else Verdict.NOT_COMPARABLE, evidence


def _judged(name: str, claim: Claim, study: str, source: Results | StudyResults, ids: dict[str, Measured]) -> Judged:
    verdict, evidence = judge(claim, ids, source.records.profile["name"])
    sentences = claim.instead if verdict in _UNTESTED else claim.findings
    deciding = {row.estimate.id for row in evidence if row.estimate and row.verdict not in _UNTESTED}

    def quotes_no_evidence(sentence: str) -> bool:
        quoted = (source.by_id(place["id"]) for place in PLACE.finditer(sentence))
        return deciding.isdisjoint(estimate.id for estimate in quoted if estimate)

    sentences = sorted(sentences, key=quotes_no_evidence)
    return Judged(name, claim, study, verdict, evidence, next(filter(None, map(source.sentence, sentences)), ""))


def claims_of_documents(results: Results, study: str = "") -> list[Judged]:
    """The documents' claims, or those of one `study`. Only a run of the whole suite bears on them."""
    if is_quick(results.plan) or results.plan.get("only_studies"):
        return []
    claims = [(name, claim) for name, claim in sorted(documents_claims().items()) if study in ("", claim.study)]
    parts = [part for _, claim in claims for part in (*claim.parts, *claim.only_if)]
    # The records of a study that no claim names stay unread.
    named = {pattern.partition(".")[0] for part in parts for pattern in part.ids}
    estimates: dict[str, Measured] = {}
    for source in results.studies.values():
        if any(fnmatchcase(source.name, pattern) for pattern in named):
            estimates |= source.estimates
    return [_judged(name, claim, claim.study, results, estimates) for name, claim in claims]


def own_claims(study: StudyResults) -> list[Judged]:
    """The claims of a study's own file, whose ids of estimates omit the study's name."""
    claims = claims_of({"claim": study.file.claims})
    if not claims:
        return []
    estimates = {name.removeprefix(f"{study.name}."): estimate for name, estimate in study.estimates.items()}
    return [_judged(name, claim, study.name, study, estimates) for name, claim in claims.items()]


def _entry(judged: Judged) -> dict[str, Any]:
    evidence = []
    for row in judged.evidence:
        limits = {"above": row.part.above, "below": row.part.below, "reported": row.part.reported}
        outcome = {"verdict": row.verdict, "reason": row.reason}
        evidence.append({"what": row.part.what, "estimate": row.estimate and row.estimate.id, **limits, **outcome})
    return {
        "id": judged.id,
        "study": judged.study,
        "group": judged.group,
        "verdict": judged.verdict,
        "depends_on_machine": judged.depends_on_machine,
        "text": judged.claim.text or judged.claim.summary,
        "amended": judged.claim.amended,
        "evidence": evidence,
    }


def verdicts_document(results: Results) -> dict[str, Any]:
    """The content of verdicts.json, which is empty if the results bear on no claim."""
    claims = claims_of_documents(results) + [
        judged for study in results.studies.values() for judged in own_claims(study)
    ]
    if not claims:
        return {}
    return {
        "schema_version": VERDICTS_VERSION,
        "kind": "verdicts",
        "machine": results.plan["machine"],
        "build": results.plan["build"],
        "profile": results.records.profile["name"],
        "claims": list(map(_entry, claims)),
    }
