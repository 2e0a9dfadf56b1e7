"""Why each question of a study stopped getting pairs. The plan notes it, since the width of its interval depends on it.

The question is put to the records again, pass by pass, so a resumed run notes the same as an uninterrupted one.
"""

from __future__ import annotations

from collections import Counter
from pathlib import Path
from typing import Any

from prl.measuring.decisions import may_stop
from prl.measuring.estimates import fastest_over_fastest
from prl.study.planning.runs import Question, Stage
from prl.study.running.freshness import RecordError, read_measurement


def _speeds(stage: Stage, cell: str, records: Path) -> list[float]:
    """The steps/s of the cell's runs, up to the first that has no sound record."""
    speeds = []
    for run in (run for run in stage.runs if run.cell.name == cell):
        try:
            speeds.append(float(read_measurement(records / run.record, run.record_kind)["steps_per_second"]))
        except RecordError, OSError:
            break
    return speeds


def _ending(question: Question, speeds: dict[str, list[float]], planned: int) -> dict[str, Any] | None:
    """None for a question that has not got its planned passes."""
    ending = None
    ours = {cell: speeds[cell] for cell in question.cells if len(speeds[cell]) >= planned}
    for passes in range(planned, len(speeds[question.against]) + 1) if ours else ():
        so_far = {cell: values[:passes] for cell, values in ours.items()}
        baseline = {question.against: speeds[question.against][:passes]}
        cell, _, ratio = fastest_over_fastest(so_far, baseline, planned)
        if len(so_far[cell]) < passes:
            break
        is_answered = may_stop(ratio, question.threshold)
        ending = {"cell": cell, "against": question.against, "pairs": passes, "tested_pairs": ratio.n}
        ending["ended"] = "answered" if is_answered else "unanswered"
        if is_answered:
            break
    return ending


def endings_of(planned: Stage, measured: Stage, records: Path) -> list[dict[str, Any]]:
    """`measured` is the stage `planned` with its further runs."""
    questions = planned.questions if planned.budget_seconds else ()
    counts = Counter(run.cell.name for run in planned.runs)
    cells = {cell for question in questions for cell in (*question.cells, question.against)}
    speeds = {cell: _speeds(measured, cell, records) for cell in cells}
    found = (_ending(question, speeds, min(counts[cell] for cell in question.cells)) for question in questions)
    return [ending for ending in found if ending]
