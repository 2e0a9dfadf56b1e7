"""The count of checked estimates, and the section on those that fail."""

from __future__ import annotations

from plots.estimates.measured import Measured
from plots.pages.run import failed_check_blocks as failed_check_blocks


def checks_sentence(estimates: list[Measured]) -> str:
    return f"Of {len(estimates):,} estimates, {sum(bool(row.faults) for row in estimates)} failed a check."
