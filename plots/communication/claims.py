"""The claims that rarer, compressed or asynchronous communication costs less."""

from __future__ import annotations

import math
from dataclasses import replace
from functools import partial

from prl.study.definitions import REGIME_NAMES, Experiment
from prl.study.documents import Documents
from prl.report.estimates.estimates import Estimates
from prl.report.records import Record, RecordSet
from plots.verdicts import Kind, Verdict, all_of, any_of, by_parts, judge_above, judge_below, not_run, resting_on
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence
from plots.verdicts.rules import BESIDE, NO_PAIRS, Rules, beside

_AS_IS = REGIME_NAMES["as_is"]
_WITH_WAITING = "communication.overhead_seconds_ratio"
_ASYNCHRONOUS = "ranks-free"
_SLOW_LINK = "two hosts, 100 Mb/s"
# What each comparison over that link measures, and the side of the threshold on which a remedy helps.
_OVER_SLOW_LINK = {
    "link_speedup": ("steps/s", judge_above),
    "link_overhead_ratio": ("seconds of transfers and waiting", judge_below),
}
_UNEQUAL_ACTORS = "That is no fair test of asynchrony: its run has one remote actor, and its baseline also a local one."
_NO_AGREEMENT = "asynchrony is not shown to save time, or to cost time, both with and without waiting counted"


def _over_link(experiment: Experiment, records: RecordSet) -> Evidence:
    link = experiment.parameters["link"]
    what = f"{link['form']} / uncompressed, an update's exchange"
    ratio = Estimates(records).of(f"hosts.{link['form']}_time_ratio", link["cell"])
    if ratio is None:
        why = not_run(records.missing.get(link["cell"], "no link between two hosts was measured"))
        return no_evidence(link["label"], what, why)
    return evidence_of(link["label"], what, ratio, judge_below(ratio, experiment.parameters["line"]))


def _evidence(experiment: Experiment, pair: Record, rules: Rules, comparison: str) -> Evidence:
    cells = [f"timing-{pair[key]}" for key in ("cell", "against")]
    ratio = rules.estimates.of(comparison, *cells)
    if ratio is None or math.isinf(ratio.value):
        return no_evidence(_AS_IS, pair["what"], rules.why_not(cells) or NO_PAIRS)
    verdict = rules.why_not_timed(cells) or judge_below(ratio, experiment.parameters["line"])
    return evidence_of(_AS_IS, pair["what"], ratio, verdict)


def _if_waiting_agrees(transfer: Verdict, with_waiting: Verdict) -> Verdict:
    """Asynchrony moves time between transfers and waiting, so a verdict cannot rest on the transfer time alone."""
    if transfer.kind not in (Kind.CONFIRMED, Kind.REFUTED):
        return transfer
    verdict = transfer
    if with_waiting.kind is not transfer.kind:
        verdict = Verdict(Kind.INCONCLUSIVE, _NO_AGREEMENT)
    return resting_on(verdict, [transfer, with_waiting])


def _by_both_remedies(experiment: Experiment, documents: Documents, records: RecordSet, comparison: str) -> Judged:
    """The earlier criteria, which demand both remedies and time asynchrony in shared memory."""
    rules = Rules(records, "communication")
    parameters = experiment.parameters
    if parameters.get("with_waiting"):
        comparison = _WITH_WAITING
    link = parameters.get("link", {})
    deciding = [_over_link(experiment, records)] if link else []
    others = []
    is_unsettled = False
    for pair in parameters["ratios"]:
        found = _evidence(experiment, pair, rules, comparison)
        if not pair["decides"] or pair["cell"] == link.get("instead_of"):
            others.append(found)
            continue
        waiting = _evidence(experiment, pair, rules, _WITH_WAITING)
        others.append(replace(waiting, what=f"{waiting.what}, moving and waiting"))
        if pair["cell"] == _ASYNCHRONOUS and parameters.get("waiting_must_agree"):
            found = replace(found, verdict=_if_waiting_agrees(found.verdict, waiting.verdict))
            is_unsettled = found.verdict.kind is Kind.INCONCLUSIVE
        deciding.append(found)
    verdict = by_parts(evidence.verdict for evidence in deciding)
    judged = conclude(experiment, documents, verdict, [*deciding, *map(beside, others)])
    is_unexplained = is_unsettled and verdict == Verdict(Kind.INCONCLUSIVE)
    return replace(judged, note=f"{_NO_AGREEMENT.capitalize()}.") if is_unexplained else judged


def _remedies(experiment: Experiment, records: RecordSet) -> dict[str, Evidence]:
    rules = Rules(records, "communication")
    remedies = {}
    if experiment.parameters.get("link"):
        remedies["compression"] = _over_link(experiment, records)
    for remedy in experiment.parameters["remedies"]:
        quantity, judge = _OVER_SLOW_LINK[remedy["comparison"]]
        what = f"{quantity} with {remedy['name']} / without"
        cells = [remedy["cell"], remedy["against"]]
        helps = rules.why_not_timed(cells) or partial(judge, line=experiment.parameters["line"])
        comparison = f"communication.{remedy['comparison']}"
        row = rules.evidence(_SLOW_LINK, what, comparison, cells, helps)
        remedies[remedy["name"]] = row if remedy.get("decides", True) else beside(row)
    return remedies


def judge_claim(experiment: Experiment, documents: Documents, records: RecordSet, comparison: str) -> Judged:
    """Judges each remedy apart, and one that helps confirms the claim. The rows of `comparison` stand beside them."""
    earlier = _by_both_remedies(experiment, documents, records, comparison)
    if not experiment.parameters.get("remedies"):
        return earlier
    remedies = _remedies(experiment, records)
    verdicts = [row.verdict for row in remedies.values()]
    remedies_agree = len({verdict.kind for verdict in verdicts}) == 1
    verdict = all_of(verdicts) if remedies_agree and verdicts[0].kind is not Kind.CONFIRMED else any_of(verdicts)
    in_shared_memory = [beside(row) for row in earlier.evidence if row.where == _AS_IS]
    claim = conclude(experiment, documents, verdict, [*remedies.values(), *in_shared_memory])
    outcomes = ", and ".join(
        f"{name} was {row.verdict.kind.value}" for name, row in remedies.items() if row.verdict != BESIDE
    )
    # The unequal actors work against asynchrony, so they cast no doubt on a gain.
    doubt = "" if remedies["asynchrony"].verdict.kind is Kind.CONFIRMED else f" {_UNEQUAL_ACTORS}"
    return replace(claim, note=f"Over a slow link, {outcomes}.{doubt}")
