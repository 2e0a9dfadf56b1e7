"""What independent copies of a training gained on the machine, which tells its loss from a parallel mode's own."""

from __future__ import annotations

from collections.abc import Iterator

from plots.estimates.declared import comparisons_named
from plots.estimates.estimates import Estimates
from plots.estimates.measured import Measured
from plots.pages.standard.groups import Group
from plots.render.formats import hundredths_with_interval


def _estimates(group: Group, quantity: str) -> list[Measured]:
    """The sound estimates of the group's copies, beginning with the most copies."""
    cells = group.records.plan["cells"]
    found = []
    for declaration in comparisons_named(group.records.plan, f"{group.study}.{quantity}"):
        for row in Estimates(group.records).rows(declaration):
            if cells[row.subject].get("copies") and cells[row.subject]["group"] == group.name and not row.faults:
                found.append(row)
    return sorted(found, key=lambda row: cells[row.subject]["copies"], reverse=True)


def gain(group: Group) -> Measured | None:
    return next(iter(_estimates(group, "copies_gain")), None)


def sentences(group: Group, brief: bool = False) -> Iterator[str]:
    if not (together := gain(group)):
        return
    count = group.records.plan["cells"][together.subject]["copies"]
    speedup = hundredths_with_interval(together)
    text = f"On these cores, {count} independent serial runs together had a speedup of {speedup}"
    slowest = _estimates(group, "slowest_copy_gain")
    if brief or not slowest:
        yield f"{text}."
        return
    pace = hundredths_with_interval(slowest[0])
    yield f"{text}, or {pace} at the pace of each turn's slowest run, which a synchronous mode has to wait for."
