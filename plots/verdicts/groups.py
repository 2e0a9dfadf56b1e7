"""The groups in which the report lists the documents' claims. Only a claim that a run tests has a verdict."""

from __future__ import annotations

from enum import Enum

from prl.study.definitions import Experiment
from plots.verdicts import Kind
from plots.verdicts.evidence import Judged


class ClaimGroup(Enum):
    TESTED = "tested"
    DESCRIPTION = "description"
    NOT_TESTABLE = "not testable"
    PROPOSAL = "proposal"


def group_of(claim: Judged, experiment: Experiment) -> ClaimGroup:
    """The group follows from the verdict, so a machine with more cores can test more claims."""
    if ".f" in claim.id:
        return ClaimGroup.PROPOSAL
    if experiment.parameters.get("command"):
        return ClaimGroup.DESCRIPTION
    if claim.verdict.kind in (Kind.NOT_COMPARABLE, Kind.NOT_JUDGED, Kind.NOT_RUN):
        return ClaimGroup.NOT_TESTABLE
    return ClaimGroup.TESTED
