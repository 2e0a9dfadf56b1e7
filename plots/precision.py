"""How precise a run's timings are: its control, and its native speedups by the placement of the cores."""

from __future__ import annotations

from collections.abc import Iterator

from plots.records import RecordSet
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, number, percent
from plots.timing import rate
from prl.core_distance import placements
from prl.measuring.control import control_text
from prl.measuring.estimates import FEWEST, speedup
from prl.measuring.placement import by_placement
from prl.statistics import Estimate

_BASELINES = ("serial", "torch-single")
_FEWEST_FOR_PLACEMENTS = 13


def _speeds(records: RecordSet, cell: str) -> list[float]:
    return [rate(record) for record in records.runs.get(cell, {}).values()]


def control_sentence(records: RecordSet) -> str:
    if "workers.control-first" not in records.runs:
        return "These records have no control, which would show how large a difference the machine can resolve."
    return control_text(*(_speeds(records, f"workers.control-{name}") for name in ("first", "again")))


def _native_pairs(records: RecordSet) -> Iterator[tuple[str, str]]:
    """Each timed cell without an injected cost and with a core for each worker, and the serial cell of its group."""
    cells = {
        name: cell
        for name, cell in records.plan["cells"].items()
        if cell.get("timed") and cell.get("regime") == "as_is" and len(records.runs.get(name, ())) >= FEWEST
    }
    for name, cell in cells.items():
        first = next(iter(records.runs[name].values()))
        if name.endswith(_BASELINES) or "steps_per_second" not in first or first.get("oversubscribed"):
            continue
        group = [
            other for other, own in cells.items() if (own["study"], own["group"]) == (cell["study"], cell["group"])
        ]
        for serial in group:
            ending = next((ending for ending in _BASELINES if serial.endswith(ending)), None)
            if ending and name.startswith(serial.removesuffix(ending)) and "stand-in" not in cell["options"]:
                yield name, serial


def native_speedups(records: RecordSet) -> dict[str, Estimate]:
    return {cell: speedup(_speeds(records, cell), _speeds(records, serial)) for cell, serial in _native_pairs(records)}


def placement_table(records: RecordSet) -> Table:
    looks = {
        (cell, replicate): record["cores"]
        for cell, runs in records.runs.items()
        for replicate, record in runs.items()
        if "speed_together" in record.get("cores", ())
    }
    placed, rows = dict(zip(looks, placements(list(looks.values())), strict=True)), []
    for cell, serial in _native_pairs(records):
        if len(records.runs[cell]) >= _FEWEST_FOR_PLACEMENTS:
            own = [placed.get((cell, replicate), "") for replicate in records.runs[cell]]
            for name, (share, gain) in by_placement(_speeds(records, cell), _speeds(records, serial), own).items():
                bounds = interval(gain) if gain.n >= FEWEST else NOTHING
                rows.append(Row((f"`{cell}`", name, percent(share), number(gain.value), bounds, str(gain.n))))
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
