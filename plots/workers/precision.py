"""How precise a run's timings are: its control, and its native speedups by the placement of the cores."""

from __future__ import annotations

from dataclasses import replace

from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.estimates.native import native_speedups
from prl.report.records import RecordSet
from plots.render.blocks import Block, FilesOnly, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, number, percent, with_interval
from prl.core_distance import PLACEMENTS, placements
from prl.measuring.estimates import FEWEST
from prl.statistics import Estimate

_FEWEST_FOR_PLACEMENTS = 13
_READING = (
    "The true speedup of the control is 1, so distrust close verdicts if its interval misses 1. A virtual machine's "
    "host may move its cores during a run. `tables/run/placements.csv` has the speedups by the placement of the cores, "
    "and all other tables count every pair of timings."
)


def control_sentence(records: RecordSet) -> str:
    if ratio := Estimates(records).of("workers.control", "workers.control-again"):
        return f"As a control, a serial run had a speedup of {with_interval(ratio)} over itself, with n = {ratio.n}."
    return "These records have no control, which would show how large a difference the machine can resolve."


def by_placements(records: RecordSet, measured: Measured) -> dict[str, tuple[float, Estimate]]:
    """Splits a speedup's pairs of timings by the placement of the parallel run's cores.

    Returns each placement's share of the pairs and its speedup, or nothing if all had the same placement.
    """
    looks = {
        (cell, replicate): record["cores"]
        for cell, runs in records.runs.items()
        for replicate, record in runs.items()
        if "speed_together" in record.get("cores", ())
    }
    placed = dict(zip(looks, placements(list(looks.values())), strict=True))
    found: dict[str, tuple[float, Estimate]] = {}
    for placement in PLACEMENTS:
        runs = {}
        for cell in (measured.subject, measured.baseline):
            numbered = records.runs[cell].items()
            runs[cell] = {at: run for at, run in numbered if placed.get((measured.subject, at)) == placement}
        estimates = Estimates(replace(records, runs=runs))
        if ratio := estimates.of(measured.comparison, measured.subject, measured.baseline):
            found[placement] = (ratio.n / measured.n, replace(ratio, id=f"{measured.id}@{placement}"))
    return found if len(found) > 1 else {}


def placement_table(records: RecordSet) -> Table:
    rows = []
    for row in native_speedups(records).values():
        if row.n >= _FEWEST_FOR_PLACEMENTS:
            for name, (share, gain) in by_placements(records, row).items():
                bounds = interval(gain) if gain.n >= FEWEST else NOTHING
                rows.append(Row((f"`{row.subject}`", name, percent(share), number(gain.value), bounds, str(gain.n))))
    columns = ("configuration", "cores", "share of the time", "speedup", "95 % interval", "pairs")
    title = "Speedup over the serial run, by the placement of the cores"
    return Table("placements", title, columns, tuple(rows), frozenset(range(2, 6)))


def precision_blocks(records: RecordSet) -> list[Block]:
    text = Paragraph(f"{control_sentence(records)} {_READING}")
    return [Heading(2, "How precise the timings are"), text, FilesOnly("", (placement_table(records),))]
