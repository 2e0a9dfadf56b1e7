"""Explains why the headline's small network gains little on a GPU, and what the large networks gained there."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study.planning.quick import GRID_STUDY, HEADLINE_GROUP, STOPWATCH_STUDY, has_large_network
from prl.report.estimates.estimates import Estimates
from plots.pages.standard.groups import Group
from prl.report.records import RecordSet
from plots.render.formats import hundredths_with_interval
from plots.render.text import literal

# A GPU that learns less than this many times as fast as one core disappoints its owner.
_EXPECTED_GAIN = 2.0


def _large_gains(records: RecordSet) -> Iterator[str]:
    estimates = Estimates(records)
    for name, cell in records.plan["cells"].items():
        if has_large_network(name) and "device" in cell["options"]:
            gain = estimates.of(f"{GRID_STUDY}.large_learning", name)
            if gain and not gain.faults:
                yield f"{hundredths_with_interval(gain)} ({literal(cell['title'])})"


def small_network_sentences(group: Group, gain: float) -> Iterator[str]:
    """`gain` is the GPU's speedup of learning in this group."""
    if (group.study, group.name) != (STOPWATCH_STUDY, HEADLINE_GROUP) or gain >= _EXPECTED_GAIN:
        return
    yield "Kernel launches limit a GPU on so small a network."
    if gains := list(_large_gains(group.records)):
        yield f"On large networks, its speedup of learning was {' and '.join(gains)}."
