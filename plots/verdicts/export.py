"""The verdicts on the documents' figures and claims as data: verdicts.json."""

from __future__ import annotations

import math
from dataclasses import asdict
from typing import Any

from prl.study.running.freshness import SCHEMA_VERSION
from prl.report.estimates.export import numbers_of
from plots.render.cells import Bounds, Number
from plots.render.text import plain
from plots.verdicts import Verdict
from plots.verdicts.amendments import Amendments
from plots.verdicts.groups import group_of
from plots.verdicts.material import Material
from plots.verdicts.summary import summary_table


def _verdict(verdict: Verdict) -> dict[str, str]:
    return {"verdict": verdict.kind.value, "reason": plain(verdict.reason)}


def _value(cell: str) -> float | None:
    return cell.value if isinstance(cell, Number) and math.isfinite(cell.value) else None


def _measured(text: str, bounds: str, n: int) -> dict[str, Any]:
    if isinstance(bounds, Bounds):
        name = getattr(bounds.estimate, "id", "") or None
        factor = getattr(bounds.estimate, "factor", 1.0)
        return {"shown": text, "n": n, "estimate": name, "factor": factor, **numbers_of(bounds.estimate)}
    # A count has no estimate.
    numbers: dict[str, Any] = {"value": _value(text), "low": None, "high": None, "censored": [], "confidence": None}
    return {"shown": text, "n": n, "estimate": None, "factor": 1.0, **numbers}


def verdict_data(material: Material, amendments: Amendments) -> dict[str, Any]:
    def about(name: str) -> dict[str, Any]:
        experiment = material.experiments[name]
        return {
            "id": name,
            "study": material.study_of(name).name,
            "criterion": experiment.line,
            "depends_on_machine": experiment.depends_on_machine,
            "amendments": [{**asdict(one), "outcome": plain(one.outcome)} for one in amendments.get(name, [])],
        }

    figures = []
    # The documents' figures need all built-in studies.
    rows = () if material.only else summary_table(material.experiments, material.documents, material.records).rows
    for row in rows:
        table, what, document, text, bounds, n, where = (cell for cell in row.cells if isinstance(cell, str))
        (verdict,) = (cell for cell in row.cells if isinstance(cell, Verdict))
        figure = {"what": what, "document": _value(document), "where": where, **_measured(text, bounds, int(n))}
        figures.append({**about(table), **figure, **_verdict(verdict)})
        # Returns follow from the seeds alone, also in a table that has timings.
        figures[-1]["depends_on_machine"] &= where != "seeds"
    claims = []
    for claim in material.claims:
        evidence = [
            {
                "where": one.where,
                "what": one.what,
                **_measured(one.measured, one.bounds, one.n),
                **_verdict(one.verdict),
            }
            for one in claim.evidence
        ]
        said = {"text": claim.text, "note": plain(claim.note)}
        outcome = {**_verdict(claim.verdict), "close": claim.verdict.is_close}
        group = group_of(claim, material.experiments[claim.id]).value
        claims.append({**about(claim.id), **said, **outcome, "evidence": evidence, "group": group})
    plan = material.records.plan
    header = {"schema_version": SCHEMA_VERSION, "kind": "verdicts", "machine": plan["machine"], "build": plan["build"]}
    return {**header, "profile": plan["profile"]["name"], "figures": figures, "claims": claims}
