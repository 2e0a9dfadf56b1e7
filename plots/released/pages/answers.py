"""Sentences on the fastest mode and on the documents' figures and claims."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping

from plots.pages.answers import amended_counts, decidable_claims, opening, stated_claims
from plots.pages.headline import Answered
from plots.pages.standard.notes import listed
from plots.released.pages.checks import checks_sentence
from plots.render.formats import with_interval
from plots.render.text import Link
from plots.studies.whole_training.headline import opening_sentences
from plots.studies.workers.precision import control_sentence
from plots.verdicts import Kind
from plots.verdicts.amendments import Amendments
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material
from prl.measuring.decisions import Side, compared
from prl.statistics import Estimate

fastest_sentences = opening_sentences


def fastest_sentence(workload: str, gains: Mapping[str, Estimate]) -> str:
    """A sentence on the fastest mode. `gains` has the speedups of the simplest mode and then of the fastest."""
    surely = max((gain.low for gain in gains.values() if compared(gain) is Side.ABOVE), default=1.0)
    faster = [mode for mode, gain in gains.items() if compared(gain) is Side.ABOVE and gain.high >= surely]
    mode = (faster or list(gains))[-1]
    name = mode.replace(", ", " and ")
    speed = f"{with_interval(gains[mode])} times the serial speed"
    if not faster:
        return f"On {workload}, no parallel mode was shown to be faster: with {name}, PPO ran at {speed}."
    if rivals := [other for other, gain in gains.items() if other != mode and gain.high >= gains[mode].low]:
        rival = rivals[0].replace(", ", " and ")
        return f"On {workload}, PPO ran at {speed} with **{name}**, which is not clearly faster than {rival}."
    return f"On {workload}, PPO was fastest with **{name}**, at {speed}."


def figures_sentence(tables: Iterable[Answered]) -> str:
    # The speed table and the scaling table share rows, which count once.
    kinds = Counter({key: verdict.kind for table in tables for key, verdict in table.figures.items()}.values())
    tested = kinds.total() - kinds[Kind.NOT_RUN] - kinds[Kind.NOT_COMPARABLE]
    different = kinds[Kind.EXCEEDED] + kinds[Kind.NOT_REACHED] + kinds[Kind.ABOVE_OPTIMUM]
    return (
        f"Of {tested} figures tested from the documents, {kinds[Kind.MATCHED]} held within 10 %, {different} came out "
        f"differently, and {tested - kinds[Kind.MATCHED] - different} remained undecided."
    )


def claims_sentence(claims: Iterable[Judged], scope: str = "") -> str:
    verdicts = [claim.verdict for claim in stated_claims(claims)]
    if len(verdicts) == 1:
        return f"The documents' one claim{scope} was {verdicts[0].kind.value}."
    counts = Counter(verdict.kind for verdict in verdicts)
    emulated = Counter(verdict.kind for verdict in verdicts if "emulated" in verdict.reason)
    parts = [
        f"{counts[kind]} {'was' if counts[kind] == 1 else 'were'} {kind.value}"
        + f" ({emulated[kind]} with emulated steps)" * (kind in (Kind.CONFIRMED, Kind.REFUTED) and emulated[kind] > 0)
        for kind in Kind
        if counts[kind]
    ]
    return f"Of the documents' {len(verdicts)} claims{scope}, {listed(parts)}."


def answers(material: Material, tables: Iterable[Answered]) -> tuple[str, ...]:
    checks = checks_sentence(material.estimates)
    return (*opening(material), claims_sentence(material.claims), control_sentence(material.records), checks)


def amended_link(claims: Iterable[Judged], amendments: Amendments) -> Link:
    amended, changed = amended_counts(claims, amendments)
    text = f"We changed the criteria of {amended} claims after seeing data. For {changed}, that changes the verdict."
    return Link(text, "amendments")


def _counts_text(claims: Iterable[Judged]) -> str:
    counts = Counter(claim.verdict.kind for claim in claims)
    return listed([f"{counts[kind]} {kind.value}" for kind in Kind if counts[kind]])


def tally_text(material: Material) -> str:
    """Counts the verdicts that measurements decide, and those of them that were tested under frozen criteria."""
    stated = stated_claims(material.claims)
    decidable = decidable_claims(material)
    count = "all" if len(decidable) == len(stated) else len(decidable)
    sentences = [f"**Our measurements can test {count} of the documents' {len(stated)} claims.**"]
    if decidable:
        sentences.append(f"Their verdicts are {_counts_text(decidable)}.")
    if others := [claim for claim in stated if claim not in decidable]:
        sentences.append(f"The others are {_counts_text(others).replace('refuted', 'refuted by argument')}.")
    if tested := sum(claim.id in material.tested for claim in decidable):
        sentences.append(f"We amended criteria after early runs, froze them, and tested {tested} claims on new seeds.")
    else:
        sentences.append("None is a test on new data, because today's criteria were not frozen for this run.")
    return " ".join(sentences)
