"""Tables with a row for each parallel mode: speedup, communication, and time to a held target."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from experiments.criteria.quantities import communication_share as communication_share
from experiments.planning.table import tables_of
from plots.estimates.declared import built_in_table
from plots.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number
from plots.render.text import literal
from plots.tables.declared import filled_table
from plots.verdicts.rules import Rules, steps_per_second
from prl.statistics import Estimate

# A row's labels, and the names of the configurations from which its figures are computed.
Entry = tuple[Sequence[str], list[str]]
Figures = Callable[..., Sequence[str]]

COMMUNICATION = "weights|trajectories|gradients|transfer|waiting"
CONVERGENCE = "steps/s|seeds that hold it|steps|95 % interval|seconds|95 % interval|final return"


def mode_table(rules: Rules, name: str, title: str, columns: str, entries: Sequence[Entry], figures: Figures) -> Table:
    heads, rows = (*columns.split("|"), "n"), []
    for labels, cells in entries:
        if why := rules.why_not(cells):
            rows.append(Row((*labels, *[NOTHING] * (len(heads) - len(labels) - 1), str(why)), measured=False))
            continue
        last = labels[-1] + (" (more workers than cores)" if rules.oversubscribed(cells[0]) else "")
        rows.append(Row((*labels[:-1], last, *figures(rules, *cells), str(len(rules.seeds(cells[0]))))))
    return Table(name, title, heads, tuple(rows), frozenset(range(len(entries[0][0]), len(heads))))


def setting_sentence(records: RecordSet, cell: str) -> str:
    """Names the preset of a configuration, and the sizes with which the plan overrides it. Empty without runs."""
    if cell not in records.runs:
        return ""
    options = dict(records.plan["cells"][cell]["options"])
    sizes = " ".join(f"--{key} {options[key]}" for key in ("envs", "steps-per-round", "minibatch") if key in options)
    overrides = f" and `{sizes}`" if sizes else ""
    return f"On {literal(options['env'])}, the runs have preset `{options['preset']}`{overrides}."


def with_interval(estimate: Estimate | None) -> tuple[str, str]:
    return (NOTHING, NOTHING) if estimate is None else (number(estimate.value), interval(estimate))


def declared_speedup(rules: Rules, cell: str, serial: str) -> tuple[str, str]:
    """The figure and the interval of the study's comparison `speedup`."""
    if cell == serial:
        return "1", NOTHING
    return with_interval(rules.estimates.of(f"{rules.estimates.prefix}speedup", cell, serial))


def speedup(rules: Rules, cell: str, serial: str) -> tuple[str, str]:
    """The speedup in a study that declares no comparisons. It is neither checked nor exported."""
    return ("1", NOTHING) if cell == serial else with_interval(rules.paired(cell, serial, steps_per_second))


def round_bytes(purpose: str, record: Record) -> float:
    return float(record["communication"][purpose]["bytes"] / record["counts"]["rounds"])


def _figures(table: str, rules: Rules, cell: str, **keys: Any) -> list[str]:
    """The figures that a table of the study real_workloads would have for this configuration."""
    view = built_in_table("real_workloads", table)
    columns = [column for column in view.entry["columns"] if "quantity" in column]
    entry = {"id": table, "title": "", "prefix": rules.estimates.prefix, "rows": [{"cell": cell}], "columns": columns}
    (declared,) = tables_of(view.study, entry | keys, {}, ())
    return [figure for figure in filled_table(declared, rules.records).rows[0].cells if isinstance(figure, str)]


def communication(rules: Rules, cell: str) -> list[str]:
    return _figures("real.communication", rules, cell)


def convergence(target: float, rules: Rules, cell: str) -> list[str]:
    return _figures("real.convergence", rules, cell, target=target)
