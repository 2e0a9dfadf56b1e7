"""The share of the 5 % significance level that is left for a speedup's interval after sequential stopping."""

from __future__ import annotations

from typing import Any

from prl.measuring.estimates import ERROR, error_after
from prl.report.estimates.pairing import Runs, pairs_of


def error_of(plan: dict[str, Any], cells: list[str], sides: list[Runs]) -> float:
    """The significance level of a speedup's interval, which is all of ERROR if no stopping rule applied.

    `cells` has the names of the measured configuration and of its baseline, and `sides` has their runs.
    """
    pairs = len(pairs_of(*sides))
    errors = [ERROR]
    for ending in plan.get("endings", ()):
        if [ending["cell"], ending["against"]] == cells:
            # An early stop counts only if no pairs were added afterwards.
            is_answered = ending["ended"] == "answered" and ending["pairs"] == pairs
            errors.append(error_after(ending["tested_pairs"], is_answered))
    return min(errors)
