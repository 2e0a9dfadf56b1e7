"""All that a report is made from: records, studies, and the verdict on every claim."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any

from prl.study.definitions import REGIME_NAMES, Experiment
from prl.study.documents import Documents, load_documents
from experiments.freeze import tested_claims
from prl.study.planning.study import Study, studies_of_plan
from prl.report.estimates.declared import comparisons_read
from prl.report.estimates.estimates import FinalRecords
from prl.report.estimates.export import declared_estimates
from prl.report.estimates.measured import Measured
from prl.report.records import RecordSet, load_records
from prl.report.records.lazy_record import read_lazily
from plots.render.text import literal
from plots import StoredStudy, claims_of, own_function
from plots.verdicts import DESCRIPTION, Kind, Verdict, emulated, not_judged, not_run, resting_on
from plots.verdicts.evidence import Judged, conclude
from plots.verdicts.rules import beside

_STRICTER = "our threshold missed"


@dataclass(frozen=True)
class Material:
    records: RecordSet
    documents: Documents
    experiments: dict[str, Experiment]
    claims: list[Judged]
    studies: tuple[Study, ...]
    only: tuple[str, ...] = ()  # the names of the selected studies; empty for all
    read: dict[str, set[str]] | None = None  # by study, the ids of the comparisons that its verdicts used

    @cached_property
    def tested(self) -> set[str]:
        """Claims that these records test under a frozen criterion, on unseen seeds."""
        run = {claim.id for claim in self.claims if claim.verdict.kind is not Kind.NOT_RUN}
        tested = run & tested_claims(self.experiments, self.records.profile, read=self.read)
        if not self.records.stale:
            return tested
        # A claim rests on stale records if anything about it changes without them.
        current = self.records.without_stale()
        studies = [study for study in self.studies if tested & study.by_id.keys()]
        again = [claim for study in studies for claim in judge_study(study, self.documents, current)]
        return tested & {claim.id for claim in again if claim in self.claims}

    @cached_property
    def estimates(self) -> list[Measured]:
        """The declared estimates, and those that claims and studies derive from several configurations."""
        by_id = {estimate.id: estimate for estimate in declared_estimates(self.records, self.only)}
        derived = [getattr(evidence.bounds, "estimate", None) for claim in self.claims for evidence in claim.evidence]
        for study in self.studies:
            if derived_estimates := own_function(study, "derived_estimates"):
                derived += derived_estimates(study, self.records.as_measured(study.name))
        for estimate in derived:
            if isinstance(estimate, Measured) and estimate.id:
                by_id.setdefault(estimate.id, estimate.scaled(1 / estimate.factor))
        return list(by_id.values())

    def hooks(self, name: str) -> list[Callable[..., Any]]:
        """The functions of this name that the studies' modules define, in the order of the studies."""
        return [hook for study in self.studies if (hook := own_function(study, name))]

    def study_of(self, experiment: str) -> Study:
        return next(study for study in self.studies if experiment in study.by_id)


def _illustrated(claim: Judged, verdict: Verdict) -> Judged:
    return replace(claim, verdict=verdict, evidence=tuple(map(beside, claim.evidence)))


def fair_verdict(claim: Judged, experiment: Experiment) -> Judged:
    """Withholds a verdict from a description, from steps that sleep, and from a test of another system.

    Nor can a threshold that the document lacks refute its claim.
    """
    why, kind = experiment.parameters.get("not_comparable"), claim.verdict.kind
    if experiment.parameters.get("command") and kind is not Kind.NOT_RUN:
        return _illustrated(claim, DESCRIPTION)
    needs = experiment.parameters.get("if_steps_sleep")
    if needs and claim.decided_by == REGIME_NAMES["wait"] and kind is not Kind.NOT_RUN:
        return _illustrated(claim, Verdict(Kind.NOT_COMPARABLE, needs))
    if why and kind is not Kind.NOT_RUN:
        verdict = Verdict(Kind.NOT_COMPARABLE, why)
    elif experiment.parameters.get("stricter_than_claim"):
        verdict = claim.verdict
        if kind is Kind.REFUTED:
            verdict = Verdict(Kind.INCONCLUSIVE, _STRICTER, open_cells=verdict.open_cells)
    else:
        return claim
    outcomes = {Kind.CONFIRMED: not_judged("criterion met"), Kind.REFUTED: not_judged("criterion missed")}
    evidence = tuple(
        replace(row, verdict=resting_on(outcomes.get(row.verdict.kind, row.verdict), [row.verdict]))
        for row in claim.evidence
    )
    return replace(claim, verdict=verdict, evidence=evidence)


def _marked(claim: Judged, experiment: Experiment) -> Judged:
    added_cost = any(REGIME_NAMES[regime] in claim.decided_by for regime in ("busy", "wait"))
    return (
        replace(claim, verdict=emulated(claim.verdict))
        if added_cost or experiment.parameters.get("emulated")
        else claim
    )


def judge_study(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    claims = claims_of(study, documents, records.as_measured(study.name))
    return [_marked(fair_verdict(claim, study.experiment(claim.id)), study.experiment(claim.id)) for claim in claims]


def not_measured(experiments: dict[str, Experiment], documents: Documents, judged: Iterable[Judged]) -> list[Judged]:
    """The claims that no study can test, each with the verdict 'not run' and its reason."""
    left = (documents.claims.keys() & experiments.keys()) - {claim.id for claim in judged}
    unmeasured = [experiments[name] for name in sorted(left)]
    return [conclude(experiment, documents, not_run(experiment.parameters["why"]), []) for experiment in unmeasured]


def _studies(records: RecordSet) -> list[Study]:
    """The built-in studies, and then the users' studies that plan.json stores."""
    stored = records.plan.get("studies", {})
    studies = [study for study in studies_of_plan(records.plan).values() if study.name not in stored]
    for name, entry in stored.items():
        if not re.fullmatch(r"[\w-]+", name):
            raise ValueError(f"plan.json: {name!r} cannot be a study's name, since files are named after it")
        title = entry.get("title", name)
        studies.append(StoredStudy(name, title, len(studies), amounts={}, cells=(), experiments=(), tables=()))
    return studies


def gather(folder: Path, only: Sequence[str] = ()) -> Material:
    """Loads a folder's records and judges the claims. Raises RecordError for missing, damaged or foreign records.

    With `only`, it has only the studies of these names. Records are then read on first use, from an unpacked folder.
    """
    records = load_records(folder, read_lazily) if only else load_records(folder)
    only = only or records.plan.get("only_studies", ())
    documents = load_documents()
    studies = tuple(study for study in _studies(records) if not only or study.name in only)
    # The reasons for missing runs are programs' error messages, and end up in many tables.
    records = replace(records, missing={cell: literal(why) for cell, why in records.missing.items()})
    records = FinalRecords(**vars(records))
    experiments = {name: experiment for study in studies for name, experiment in study.by_id.items()}
    claims = []
    read = {}
    for study in studies:
        with comparisons_read() as read[study.name]:
            claims += judge_study(study, documents, records)
    claims += not_measured(experiments, documents, claims)
    claims.sort(key=lambda claim: claim.id)
    return Material(records, documents, experiments, claims, studies, tuple(only), read)
