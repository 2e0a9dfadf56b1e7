"""The share of the 5 % significance level that is left for a speedup's interval after sequential stopping."""

from __future__ import annotations

from typing import Any

from prl.measuring.decisions import may_stop
from prl.measuring.estimates import ERROR, error_after, speedup
from prl.report.estimates.pairing import Runs, pairs_of
from prl.study.planning.comparison import match
from prl.study.planning.study import built_in_studies


def _unrecorded(cells: list[str], sides: list[Runs]) -> list[dict[str, Any]]:
    """Infers why the timings stopped by applying the current stopping rules, since older plans do not record it."""
    groups = [group for study in built_in_studies().values() for group in study.questions.values()]
    endings = []
    for question in (question for group in groups for question in group if question.against == cells[1]):
        if any(match(pattern, cells[0]) for pattern in question.cells):
            speeds = [
                [run.get("steps_per_second", 0.0) for run in side] for side in zip(*pairs_of(*sides), strict=True)
            ]
            ratio = speedup(speeds[0], speeds[1])
            ended = "answered" if may_stop(ratio, question.threshold) else "unanswered"
            endings.append({"pairs": ratio.n, "tested_pairs": ratio.n, "ended": ended})
    return endings


def error_of(plan: dict[str, Any], cells: list[str], sides: list[Runs]) -> float:
    """The significance level of a speedup's interval, which is all of ERROR if no stopping rule applied.

    `cells` has the names of the measured configuration and of its baseline, and `sides` has their runs.
    """
    pairs = len(pairs_of(*sides))
    endings = [ending for ending in plan.get("endings", ()) if [ending["cell"], ending["against"]] == cells]
    errors = [ERROR]
    for ending in endings or (_unrecorded(cells, sides) if pairs else ()):
        # An early stop counts only if no pairs were added afterwards, for another stopping rule or for a claim.
        is_answered = ending["ended"] == "answered" and ending["pairs"] == pairs
        errors.append(error_after(ending["tested_pairs"], is_answered))
    return min(errors)
