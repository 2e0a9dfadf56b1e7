"""Criteria that were changed after their data was seen, and the verdicts that the earlier criteria would give."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from experiments.freeze import amendment_entries
from plots.verdicts import Kind
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material, judge_study
from plots.verdicts.summary import figure_rows


@dataclass(frozen=True)
class Amendment:
    """One change to a criterion. experiments/amendments.toml describes the first four fields."""

    earlier: str
    reason: str
    commit: str
    then: str
    outcome: str  # the earlier criterion's verdict on these records; empty if that needs other runs
    changes_verdict: bool
    general: bool  # whether it changes the method of all studies, rather than one experiment


# Earlier criteria gave a verdict on every claim, so they lack the parameters that now withhold one.
_JUDGED = dict.fromkeys(("command", "if_steps_sleep", "not_comparable"), "")
Amendments = dict[str, list[Amendment]]
Outcomes = Iterator[tuple[str, str, bool]]


def _outcome(earlier: Judged, today: Judged) -> tuple[str, bool]:
    """The earlier criterion's verdict with its first deciding figure, and whether the current verdict differs."""
    kind = Kind.REFUTED if earlier.verdict.kind is Kind.MIXED else earlier.verdict.kind
    deciding = [one for one in earlier.evidence if one.n and one.verdict.kind is kind]
    deciding.sort(key=lambda one: (one.where != earlier.decided_by, one in today.evidence))
    figures = [f"{one.where}: {one.what}: {one.figure}" for one in deciding[:1]]
    return "; ".join([earlier.verdict.short(), *figures]), earlier.verdict.kind is not today.verdict.kind


def _by_method(material: Material, changes: dict[str, Any]) -> Outcomes:
    records = replace(material.records, method=replace(material.records.method, **changes))
    today = {claim.id: claim for claim in material.claims}
    for study in material.studies:
        for claim in judge_study(study, material.documents, records):
            if claim != today[claim.id] and claim.verdict.kind is not Kind.NOT_JUDGED:
                yield claim.id, *_outcome(claim, today[claim.id])
    figures = partial(figure_rows, material.studies, material.experiments, material.documents)
    changed = defaultdict(list)
    for old, new in zip(figures(records), figures(material.records), strict=True):
        if old != new:
            table, name, _, measured, bounds, _, verdict, _ = old.cells
            changed[str(table)].append((f"{name}: {measured} {bounds}, {verdict}", verdict != new.cells[-2]))
    for table, rows in changed.items():
        yield table, "; ".join(text for text, _ in rows), any(differs for _, differs in rows)


def _by_parameters(material: Material, names: list[str], changes: dict[str, Any] | None) -> Outcomes:
    for name in (name for name in names if name in material.experiments):
        if changes is None:
            yield name, "", False
            continue
        study, today = material.study_of(name), next(claim for claim in material.claims if claim.id == name)
        earlier = replace(study.experiment(name), parameters=study.experiment(name).parameters | _JUDGED | changes)
        study = replace(study, experiments=tuple({**study.by_id, name: earlier}.values()))
        claims = judge_study(study, material.documents, material.records)
        yield name, *_outcome(next(claim for claim in claims if claim.id == name), today)


def amendments_of(material: Material) -> Amendments:
    """Each experiment's amendments."""
    found: Amendments = {}
    for entry in amendment_entries():
        if general := "method" in entry:
            outcomes = _by_method(material, entry["method"])
        else:
            outcomes = _by_parameters(material, entry["of"], entry.get("parameters"))
        stated = (entry["earlier"], entry["reason"], entry.get("commit", ""), entry.get("then", ""))
        for name, outcome, differs in outcomes:
            found.setdefault(name, []).append(Amendment(*stated, outcome, differs, general))
    return found
