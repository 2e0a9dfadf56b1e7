"""The studies' opening sentences for the overview page, and the tally of verdicts on the documents' claims."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from plots.estimates.measured import FAILED_CHECK
from plots.pages.standard.notes import listed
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


def tally_text(material: Material) -> str:
    """Counts the verdicts, and the claims that these records tested under frozen criteria."""
    stated = stated_claims(material.claims)
    counts = Counter(claim.verdict.kind for claim in stated)
    verdicts = listed([f"{counts[kind]} {kind.value}" for kind in Kind if counts[kind]])
    tested = sum(claim.id in material.tested for claim in stated)
    freshness = f"This run tested {tested} of them on new data, under criteria that were frozen beforehand."
    if not tested:
        freshness = "None is a test on new data, because today's criteria were not frozen for this run."
    return f"**Verdicts on the documents' {len(stated)} claims:** {verdicts}. {freshness}"


def amended_link(claims: Iterable[Judged], amendments: Amendments) -> Link:
    amended = sum(claim.id in amendments for claim in stated_claims(claims))
    return Link(f"The criteria of {amended} claims were amended after data had been seen.", "amendments")


def failed_check_warnings(material: Material) -> list[str]:
    if any(estimate.faults for estimate in material.estimates):
        return [f"**Some estimates failed a check.** They are marked '{FAILED_CHECK}' and decide nothing."]
    return []


def opening(material: Material) -> tuple[str, ...]:
    sentences = [sentence for hook in material.hooks("opening_sentences") for sentence in hook(material.records)]
    return (*sentences, *failed_check_warnings(material))
