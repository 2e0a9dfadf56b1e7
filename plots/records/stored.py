"""The records of the studies that are too long for the default profile, and are stored by themselves."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from experiments.running.freshness import RecordError
from plots.records import RecordSet, load_records

STORED = Path(__file__).resolve().parents[2] / "results" / "reference"


@cache
def stored_records(study: str) -> RecordSet | None:
    """Returns None if they are missing or damaged, since a user's own report must not depend on them."""
    try:
        return load_records(STORED / study / "records")
    except RecordError:
        return None
