"""The note for a machine that has performance cores and efficiency cores."""

from __future__ import annotations

from prl.report.records import RecordSet
from plots.render.formats import whole


def unequal_cores_note(records: RecordSet) -> str:
    """Sentences that say how many runs had workers on cores of several kinds, or '' if none had."""
    kinds = records.plan["machine"].get("cores_by_kind")
    # Records may be read lazily, so they are only opened for such a machine.
    if not isinstance(kinds, list) or len(kinds) < 2:
        return ""
    runs = [run for of_cell in records.runs.values() for run in of_cell.values()]
    unequal = sum(bool(run.get("unequal_cores")) for run in runs)
    if not unequal:
        return ""
    return (
        f"In {whole(unequal)} of this report's {whole(len(runs))} runs, the workers had unequal cores: "
        f"this CPU has only {kinds[0]} of its fastest kind. Speedups of those runs are lower than on equal cores."
    )
