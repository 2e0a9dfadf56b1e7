"""The count of checked estimates."""

from __future__ import annotations

from plots.estimates.measured import Measured


def checks_sentence(estimates: list[Measured]) -> str:
    return f"Of {len(estimates):,} estimates, {sum(bool(row.faults) for row in estimates)} failed a check."
