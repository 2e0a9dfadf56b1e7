"""What bears on a document's claim, quantity by quantity, and the verdict on the claim."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from plots.render.formats import NOTHING, figure_of, inline, interval, percent, percent_interval
from plots.verdicts import Verdict
from prl.statistics import Estimate


@dataclass(frozen=True)
class Evidence:
    """One measured quantity that bears on a claim. `where`: the regime, or what else it was measured in."""

    where: str
    what: str
    measured: str
    bounds: str
    n: int
    verdict: Verdict

    @property
    def figure(self) -> str:
        """With its interval where it has one."""
        return inline(self.measured, self.bounds)


@dataclass(frozen=True)
class Judged:
    id: str
    text: str
    verdict: Verdict
    decided_by: str
    evidence: tuple[Evidence, ...]
    note: str = ""  # a sentence that qualifies the verdict, and stands beside it


def evidence_of(where: str, what: str, estimate: Estimate | None, verdict: Verdict) -> Evidence:
    if estimate is None:
        return no_evidence(where, what, verdict)
    return Evidence(where, what, figure_of(estimate), interval(estimate), estimate.n, verdict)


def share_evidence(where: str, what: str, estimate: Estimate, verdict: Verdict) -> Evidence:
    """In per cent."""
    return Evidence(where, what, percent(estimate.value), percent_interval(estimate), estimate.n, verdict)


def no_evidence(where: str, what: str, verdict: Verdict) -> Evidence:
    return Evidence(where, what, NOTHING, NOTHING, 0, verdict)


def conclude(
    experiment: Experiment, documents: Documents, verdict: Verdict, evidence: Sequence[Evidence], decided_by: str | None = None
) -> Judged:
    """`decided_by`: as the experiment says, where it is not given."""
    text = documents.claims.get(experiment.id, {}).get("text", experiment.summary or experiment.quantity)
    return Judged(experiment.id, text, verdict, experiment.decides if decided_by is None else decided_by, tuple(evidence))
