"""The table that puts throughput, steps and seconds to a held target side by side."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping

from plots.records import Record
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, censored, censored_interval, number, whole
from plots.verdicts.rules import Rules, steps_per_second

PASSAGE_COLUMNS = ("held", "steps", "95 % interval", "seconds", "95 % interval", "end solved", "final return")


def updates(record: Record) -> float:
    """Gradient steps of all learners together."""
    return float(record.get("counts", {}).get("updates", math.nan))


def passage_cells(rules: Rules, cell: str, threshold: float) -> tuple[str, ...]:
    passage = rules.passage(cell, threshold)
    return (
        f"{passage.reached}/{passage.n}",
        censored(passage.steps.value, passage.steps_budget),
        censored_interval(passage.steps, passage.steps_budget),
        censored(passage.seconds.value, passage.seconds_budget),
        censored_interval(passage.seconds, passage.seconds_budget),
        f"{passage.held}/{passage.n}",
        number(rules.final(cell).value),
    )


def passage_table(
    identity: str, title: str, rules: Rules, entries: Iterable[Mapping[str, str]], threshold: float
) -> Table:
    """`entries`: the `cell` and the `label` of each row."""
    columns, rows = ("parallel mode", *PASSAGE_COLUMNS, "updates", "steps/s"), []
    for entry in entries:
        cell, label = entry["cell"], entry["label"]
        if why := rules.why_not_evaluated(cell):
            rows.append(Row((label, *[NOTHING] * (len(columns) - 2), str(why)), measured=False))
            continue
        label += " (oversubscribed)" if rules.oversubscribed(cell) else ""
        work = (whole(rules.estimate(cell, updates).value), number(rules.estimate(cell, steps_per_second).value))
        rows.append(Row((label, *passage_cells(rules, cell, threshold), *work)))
    return Table(identity, title, columns, tuple(rows), frozenset(range(1, len(columns))))
