"""Predicts how many runs would settle an inconclusive claim, which the report does not print."""

from __future__ import annotations

import math

from plots.estimates.measured import FAILED_CHECK
from plots.verdicts import NOT_RECORDED, Kind
from plots.verdicts.evidence import Judged


def what_would_settle(claim: Judged) -> str:
    """A clause on what would settle an inconclusive claim, or '' for any other claim."""
    if claim.verdict.kind is not Kind.INCONCLUSIVE:
        return ""
    if FAILED_CHECK in claim.verdict.reason or NOT_RECORDED in claim.verdict.reason:
        return "only a new measurement could settle it"
    if 0 < claim.verdict.runs_to_settle < math.inf:
        return f"about {claim.verdict.runs_to_settle:.0f} runs are predicted to settle it"
    return "these records do not predict what would settle it"
