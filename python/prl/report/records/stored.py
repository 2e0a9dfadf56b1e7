"""The records of the studies that are too long for the default profile, and are stored by themselves."""

from __future__ import annotations

from functools import cache

from prl.report.records import RecordSet, load_records
from prl.study.running.freshness import RecordError
from prl.suite import SUITE

STORED = SUITE / "results" / "reference"


@cache
def stored_records(study: str) -> RecordSet | None:
    """Returns None if they are missing or damaged, since a user's own report must not depend on them."""
    try:
        return load_records(STORED / study / "records")
    except RecordError:
        return None
