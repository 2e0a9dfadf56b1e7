"""How precise a run's timings are: its control, and its native speedups by the placement of the cores."""

from __future__ import annotations

from dataclasses import replace

from plots.estimates.declared import declarations
from plots.estimates.estimates import Estimates
from plots.estimates.measured import Measured
from plots.records import RecordSet
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, number, percent
from prl.core_distance import PLACEMENTS, placements
from prl.measuring.control import describe_control
from prl.measuring.estimates import FEWEST
from prl.statistics import Estimate

_CONTROL = "workers.control"
_FEWEST_FOR_PLACEMENTS = 13


def control_sentence(records: RecordSet) -> str:
    if ratio := Estimates(records).of(_CONTROL, "workers.control-again"):
        return describe_control(ratio)
    return "These records have no control, which would show how large a difference the machine can resolve."


def _native_speedups(records: RecordSet) -> list[Measured]:
    """The declared ratios of speeds over a single worker that have no injected cost and a core for each worker."""
    estimates = Estimates(records)
    found: dict[str, Measured] = {}
    for declaration in declarations(records.plan):
        is_speedup = declaration.estimator == "paired_ratio" and declaration.quantity.endswith("_per_second")
        if not is_speedup or declaration.id == _CONTROL:
            continue
        for row in estimates.rows(declaration):
            over_serial = (records.cell(row.baseline) or {}).get("workers") == 1
            if over_serial and row.basis == "native" and row.n >= FEWEST and not row.oversubscribed:
                found.setdefault(row.subject, row)
    return list(found.values())


def native_speedups(records: RecordSet) -> dict[str, Estimate]:
    """By subject."""
    return {row.subject: row for row in _native_speedups(records)}


def by_placements(records: RecordSet, measured: Measured) -> dict[str, tuple[float, Estimate]]:
    """By the placement of the subject's cores, its share of the pairs and their ratio. Empty if they did not move."""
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
    for row in _native_speedups(records):
        if row.n >= _FEWEST_FOR_PLACEMENTS:
            for name, (share, gain) in by_placements(records, row).items():
                bounds = interval(gain) if gain.n >= FEWEST else NOTHING
                rows.append(Row((f"`{row.subject}`", name, percent(share), number(gain.value), bounds, str(gain.n))))
    columns = ("configuration", "cores", "share of the time", "speedup", "95 % interval", "pairs")
    title = "Speedup over the serial run, by the placement of the cores"
    return Table("placements", title, columns, tuple(rows), frozenset(range(2, 6)))


def precision_blocks(records: RecordSet) -> list[Block]:
    blocks: list[Block] = [Heading(2, "How precise the timings are"), Paragraph(control_sentence(records))]
    if (table := placement_table(records)).rows:
        text = (
            "The host moved this machine's cores during the run. Near cores share a cache, and cores that lie apart do "
            "not. Changing means that they lay differently before and after a launch. All other tables count every "
            "pair, whatever its placement."
        )
        blocks += [Paragraph(text), table]
    return blocks
