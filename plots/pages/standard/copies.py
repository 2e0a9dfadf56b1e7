"""What independent copies of a training gained on the machine, which tells its loss from a parallel mode's own."""

from __future__ import annotations

from collections.abc import Iterator

from prl.report.estimates.declared import comparisons_named
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from plots.pages.standard.groups import Group
from plots.render.formats import hundredths_with_interval


def _estimates(group: Group, quantity: str) -> list[Measured]:
    """The sound estimates of the group's copies."""
    cells = group.records.plan["cells"]
    found = []
    for declaration in comparisons_named(group.records.plan, f"{group.study}.{quantity}"):
        for row in Estimates(group.records).rows(declaration):
            if cells[row.subject].get("copies") and cells[row.subject]["group"] == group.name and not row.faults:
                found.append(row)
    return found


def _count(group: Group, estimate: Measured) -> int:
    return int(group.records.plan["cells"][estimate.subject]["copies"])


def gain(group: Group, quantity: str = "copies_gain") -> Measured | None:
    """The gain of the most copies that have a core each. Of more, an early one would leave its core to the others."""
    rows = [row for row in _estimates(group, quantity) if _count(group, row) <= group.records.usable_cores]
    return max(rows, key=lambda row: _count(group, row), default=None)


def sentences(group: Group, brief: bool = False) -> Iterator[str]:
    if not (together := gain(group)):
        if _estimates(group, "copies_gain"):
            yield "There were more independent serial runs than cores, so they do not show what the cores can give."
        return
    speedup = hundredths_with_interval(together)
    text = f"On these cores, {_count(group, together)} independent serial runs together had a speedup of {speedup}"
    slowest = gain(group, "slowest_copy_gain")
    if brief or not slowest:
        yield f"{text}."
        return
    pace = hundredths_with_interval(slowest)
    yield f"{text}. Timed until the last one ends, as in a synchronous mode, their speedup was {pace}."
