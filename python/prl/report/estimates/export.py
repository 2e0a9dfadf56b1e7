"""All estimates of a set of records, and their unrounded form in estimates.json (docs/run-record.md).

The file has `schema_version` 1. Besides the fields that the manual explains, a row of its `estimates` has these:

    comparison, quantity, estimator, subject, baseline    what was compared, and how
    n            the number of pairs or seeds
    confidence   that of the interval, or null if the interval is rough
    basis        native, emulated or projected
    oversubscribed, stale    whether it had more busy workers than cores, or comes from outdated records
    cells        the configurations whose records went into it
    censored     which of value, low and high are infinite; a missing or infinite one is null
    unreached    subject or baseline, if at least half of their seeds missed the target
    among        the number of intervals that hold together with that confidence
    bound        the physical limit, which the checks in `faults` use

verdicts.json has `schema_version` 2, and lists the `claims`. Each has its `id`, `text` and `study`, a `group` that says
whether it was tested, its `verdict`, and whether that `depends_on_machine`. `amended` says how the criterion was
changed. Each row of its `evidence` has the id of an `estimate`, the limits `above` and `below`, the `reported` figure,
and its own `verdict` and `reason`.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import asdict
from typing import Any

from prl.report.estimates.estimates import Estimates
from prl.report.estimates.fastest import fastest
from prl.report.estimates.measured import Measured
from prl.statistics import ROUGH, Estimate
from prl.study.planning.study import Study
from prl.study.records import RecordSet

SCHEMA_VERSION = 1


def declared_estimates(records: RecordSet, study: Study) -> list[Measured]:
    """The estimates of a study's comparisons and columns. Raises ValueError if the records lack a quantity."""
    estimates = Estimates(records)
    found = []
    for declaration in study.declarations:
        try:
            found += estimates.rows(declaration)
            if declaration.fastest and (choice := fastest(estimates, declaration.id)):
                found.append(choice.speedup)
        except (KeyError, TypeError) as error:
            raise ValueError(
                f"comparison {declaration.id}: its records do not give the quantity {declaration.quantity} ({error!r})"
            ) from error
    return found


def numbers_of(estimate: Estimate) -> dict[str, Any]:
    """An estimate's JSON fields. Infinite and missing values are both null, and `censored` names the infinite ones."""
    figures = {"value": estimate.value, "low": estimate.low, "high": estimate.high}
    has_confidence = estimate.confidence != ROUGH and not math.isnan(estimate.low)
    return {
        **{name: figure if math.isfinite(figure) else None for name, figure in figures.items()},
        "censored": [name for name, figure in figures.items() if math.isinf(figure)],
        "confidence": estimate.confidence if has_confidence else None,
    }


def estimates_document(records: RecordSet, estimates: Iterable[Measured]) -> dict[str, Any]:
    rows = []
    for estimate in estimates:
        stale = any(cell in records.stale for cell in estimate.cells)
        row = {**asdict(estimate), **numbers_of(estimate), "stale": stale}
        del row["factor"], row["limit"], row["depends_on"], row["is_count"], row["method"]
        rows.append(row)
    return {
        "schema_version": SCHEMA_VERSION,
        "kind": "estimates",
        "machine": records.plan["machine"],
        "build": records.plan["build"],
        "profile": records.profile["name"],
        "estimates": rows,
    }
