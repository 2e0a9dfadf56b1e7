"""The table that puts throughput, steps and seconds to a held target side by side, for any rows."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from typing import cast

from experiments.planning.table import tables_of
from plots.records import Record
from plots.render.blocks import Table
from plots.tables.declared import filled_table
from plots.verdicts.rules import Rules

PASSAGE_COLUMNS = ("held", "steps", "95 % interval", "seconds", "95 % interval", "end solved", "final return")


def updates(record: Record) -> float:
    """Gradient steps of all learners together."""
    return float(record.get("counts", {}).get("updates", math.nan))


def passage_cells(rules: Rules, cell: str, threshold: float) -> tuple[str, ...]:
    (row,) = passage_table("passage", "", rules, [{"cell": cell, "label": cell}], threshold).rows
    return cast("tuple[str, ...]", row.cells[1 : 1 + len(PASSAGE_COLUMNS)])


def passage_table(
    identity: str, title: str, rules: Rules, entries: Iterable[Mapping[str, str]], threshold: float
) -> Table:
    """The table of steps and seconds to the return `threshold`. Each entry has a row's `cell` and `label`."""
    prefix = rules.estimates.prefix
    entry = {"id": identity, "title": title, "prefix": prefix, "target": threshold, "oversubscribed": "oversubscribed"}
    entry["rows"] = list(map(dict, entries))
    entry["columns"] = [{"heading": "parallel mode", "text": "{label}"}, "time_to_target", "work"]
    return filled_table(tables_of(prefix.removesuffix("."), entry, {}, ())[0], rules.records)
