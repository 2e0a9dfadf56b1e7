"""The studies' opening sentences for the overview page, and the counts of verdicts for tally.csv."""

from __future__ import annotations

from collections.abc import Iterable

from prl.study.definitions import load_experiments
from plots.render.blocks import Row, Table
from plots.render.formats import whole
from plots.render.text import Link
from plots.verdicts import EMULATED, Kind
from plots.verdicts.amendments import Amendments
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material


def stated_claims(claims: Iterable[Judged]) -> list[Judged]:
    """The claims without ids such as D4.f1, which are a document's proposals for future work."""
    return [claim for claim in claims if not claim.id.startswith("D4.f")]


def tally_table(claims: Iterable[Judged], amendments: Amendments) -> Table:
    stated = stated_claims(claims)
    groups = {kind.value: [claim for claim in stated if claim.verdict.kind is kind] for kind in Kind} | {"all": stated}
    rows = []
    for verdict, group in groups.items():
        earlier = [amendments[claim.id] for claim in group if claim.id in amendments]
        emulated = sum(EMULATED in claim.verdict.reason for claim in group)
        changed = sum(any(amendment.changes_verdict for amendment in of_claim) for of_claim in earlier)
        if group:
            rows.append(Row((verdict, *map(whole, (len(group), emulated, len(earlier), changed)))))
    amended = ("criterion amended after data was seen", "another verdict by an earlier criterion")
    columns = ("verdict", "claims", "emulated", *amended)
    return Table("tally", "How the documents' claims fared", columns, tuple(rows), frozenset({1, 2, 3, 4}))


def decidable_claims(material: Material) -> list[Judged]:
    """The stated claims whose verdict other data could have changed."""
    experiments = load_experiments()
    decidable = []
    for claim in stated_claims(material.claims):
        is_argued = experiments[claim.id].parameters.get("cannot_hold")
        if not is_argued and claim.verdict.kind not in (Kind.NOT_COMPARABLE, Kind.NOT_JUDGED, Kind.NOT_RUN):
            decidable.append(claim)
    return decidable


def amended_counts(claims: Iterable[Judged], amendments: Amendments) -> tuple[int, int]:
    """How many claims have amendments, and how many get another verdict on these records without one of them."""
    amended = [amendments[claim.id] for claim in stated_claims(claims) if claim.id in amendments]
    return len(amended), sum(any(entry.changes_verdict for entry in entries) for entries in amended)


def failed_check_warnings(material: Material) -> list[str]:
    if failed := sum(bool(estimate.faults) for estimate in material.estimates):
        text = f"{whole(failed)} of {whole(len(material.estimates))} estimates failed a check, and decide nothing."
        return [Link(text, "run", "Failed checks")]
    return []


def opening(material: Material) -> tuple[str, ...]:
    sentences = [sentence for hook in material.hooks("opening_sentences") for sentence in hook(material.records)]
    return (*sentences, *failed_check_warnings(material))
