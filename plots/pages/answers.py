"""The sentences that open the first page: what is fastest, how the claims fared, and how precise the timings are."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from plots.estimates.estimates import Estimates
from plots.pages.checks import checks_sentence
from plots.pages.headline import Answered
from plots.records import RecordSet
from plots.render.formats import number, with_interval
from plots.studies.whole_training.quantities import holds_target, target_of
from plots.studies.whole_training.rankings import Ranking, headline_rankings, minibatch_text
from plots.studies.workers.precision import control_sentence
from plots.verdicts import Kind
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material
from prl.measuring.decisions import Side, compared
from prl.statistics import Estimate

_OUTCOMES = {
    "held within 10 %": (Kind.MATCHED,),
    "came out differently": (Kind.EXCEEDED, Kind.NOT_REACHED, Kind.ABOVE_OPTIMUM),
}


def _listed(parts: Sequence[str]) -> str:
    return " and ".join(filter(None, [", ".join(parts[:-1]), *parts[-1:]]))


def fastest_sentence(workload: str, gains: Mapping[str, Estimate]) -> str:
    """`gains`: by mode, the speedup of the simplest mode and then that of the one that was chosen as the fastest.

    It has only their intervals to go by. The report uses fastest_sentences(), which compares the modes in pairs.
    """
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


def _serial_training(records: RecordSet, ranking: Ranking) -> str:
    runs = records.runs[ranking.baseline].values()
    target = target_of(next(iter(runs)))
    held = sum(map(holds_target, runs))
    if not held:
        return f"On {ranking.workload}, no serial PPO run held the target return of {target:g}."
    sentence = f"On {ranking.workload}, serial PPO held a return of {target:g} with {held} of {len(runs)} seeds"
    wall = Estimates(records).of("whole_training.wall_seconds_to_target", ranking.baseline)
    if wall and math.isfinite(wall.value):
        sentence += f", typically after {number(wall.value, 2)} s"
    return f"{sentence}."


def _ranking_sentences(records: RecordSet, ranking: Ranking) -> str:
    if ranking.whole_training:
        opening = f"{_serial_training(records, ranking)} Counted per step from launch to exit, the training had"
    else:
        opening = f"On {ranking.workload}, the first rounds of PPO{minibatch_text(records, ranking.baseline)} had"
    speedup = ranking.speedups[ranking.chosen]
    opening += f" {with_interval(speedup)} times the serial speed on"
    names = {cell: label.replace(", ", " with ") for cell, label in ranking.labels.items()}
    if not ranking.fastest:
        reason = ", since there were more workers than cores" if speedup.oversubscribed else ""
        sentences = [f"{opening} {names[ranking.chosen]}."]
        for cell in ranking.simplest_and_chosen:
            if cell != ranking.chosen:
                sentences.append(f"On {names[cell]} the speedup was {with_interval(ranking.speedups[cell])}.")
        return " ".join([*sentences, f"No mode is named as the fastest{reason}."])
    chosen, *tied = (f"**{names[cell]}**" for cell in ranking.fastest)
    if tied:
        return f"{opening} {chosen}. That mode could not be told apart from {_listed(tied)}."
    if ranking.has_winner:
        return f"{opening} {chosen}, the fastest mode."
    return f"{opening} {chosen}, the only mode that no other one beat."


def fastest_sentences(records: RecordSet) -> list[str]:
    """One item for each workload that was run."""
    sentences = [_ranking_sentences(records, ranking) for ranking in headline_rankings(records) if ranking.speedups]
    return sentences or ["These records do not show which mode is fastest; the study `whole_training` measures that."]


def figures_sentence(tables: Iterable[Answered]) -> str:
    # The speed table and the scaling table share rows, which count once.
    judged = {key: verdict.kind for table in tables for key, verdict in table.figures.items()}
    judged = {key: kind for key, kind in judged.items() if kind not in (Kind.NOT_RUN, Kind.NOT_COMPARABLE)}
    clauses, left = [], len(judged)
    for outcome, kinds in _OUTCOMES.items():
        counts = Counter(quantity for (quantity, _), kind in judged.items() if kind in kinds)
        which = _listed([f"{count} {quantity}{'s' * (count > 1)}" for quantity, count in counts.items()])
        clauses.append(f"**{counts.total()} {outcome}** ({which})" if counts else f"none {outcome}")
        left -= counts.total()
    if left == len(judged):
        return "These records decide none of the figures in the documents' tables."
    return f"Of {len(judged)} figures tested from the documents, {', '.join(clauses)}, and {left} remained undecided."


def stated_claims(claims: Iterable[Judged]) -> list[Judged]:
    """Ids such as D4.f1 are proposals for future work, which claim nothing."""
    return [claim for claim in claims if not claim.id.startswith("D4.f")]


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
    return f"Of the documents' {len(verdicts)} claims{scope}, {_listed(parts)}."


def answers(material: Material, tables: Iterable[Answered]) -> tuple[str, ...]:
    records = material.records
    checks = checks_sentence(material.estimates)
    return (*fastest_sentences(records), claims_sentence(material.claims), control_sentence(records), checks)
