"""What rollout workers can gain on each task of the grid, by Amdahl's law:

    speedup <= W / (W - c (W - 1))

for W workers, where the serial run collects for the share c of its time (Amdahl, 1967).
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from prl.report.estimates.estimates import Estimates, as_share_of_time
from prl.report.estimates.measured import Measured
from plots.pages.grid import Grid
from prl.report.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, inline, share_cells, with_interval
from plots.render.text import literal
from prl.statistics import Estimate


@dataclass(frozen=True)
class AmdahlLimit:
    collection_share: Measured
    speedup: Measured


def _collection_share(run: Record) -> float:
    seconds = run["seconds"]
    return float(seconds["collect"] / (seconds["collect"] + seconds["learn"]))


def _traced(records: RecordSet, quantity: str, estimate: Estimate, serial_cell: str) -> Measured:
    study, _, cell = serial_cell.partition(".")
    derived = Estimates(records, f"{study}.").derived(f"{study}.{quantity}", estimate, [cell], timed=True)
    return replace(derived, quantity=quantity, estimator="typical", subject=serial_cell)


def amdahl_limits(grid: Grid, records: RecordSet) -> dict[str, AmdahlLimit]:
    """The limits by task."""
    workers = grid.workers
    limits = {}
    for task, serial in grid.serial_speeds.items():
        shares = [_collection_share(run) for run in records.runs[serial.subject].values()]
        share = as_share_of_time(records.method.estimate(shares))
        value, low, high = (workers / (workers - end * (workers - 1)) for end in (share.value, share.low, share.high))
        speedup = replace(share, value=value, low=low, high=high)
        limits[task] = AmdahlLimit(
            _traced(records, "collection_share", share, serial.subject),
            _traced(records, "amdahl_limit", speedup, serial.subject),
        )
    return limits


def amdahl_table(grid: Grid, records: RecordSet) -> Table:
    measured = grid.speedups.get("threads", {})
    rows = []
    for task, limit in amdahl_limits(grid, records).items():
        share = inline(*share_cells(limit.collection_share)[:2])
        speedup = with_interval(measured[task]) if task in measured else NOTHING
        rows.append(Row((literal(task), share, with_interval(limit.speedup), speedup)))
    title = f"What {grid.workers} threads can gain, since they divide only the collection"
    columns = ("task", "collection's share of the serial run", "limit by Amdahl's law", "measured speedup")
    figures = frozenset({1, 2, 3})
    return Table("amdahl", title, columns, tuple(rows), figures, figures)
