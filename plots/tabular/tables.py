"""The rows and columns of the tabular tables that show the settings which the records state."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study.planning.table import Values
from plots.render.formats import number, seconds
from plots.tabular.runs import Tabular, learning_seconds, step_size_text
from plots.verdicts.rules import Rules


def recorded_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    """A row for each configuration of the `groups` that has runs, with its first `record` and that one's settings."""
    tabular = Tabular(rules.records, rules.estimates.prefix.removesuffix("."))
    for group in parameters["groups"]:
        for cell in tabular.cells(group):
            record = rules.seeds(cell)[0]
            row = record["configuration"] | record["configuration"]["hyperparameters"]
            row["step_size"] = step_size_text(record)
            row["step_cost"] = row.get("step_cost", "none").replace(":", " ")
            row["mode"] = "serial" if row["collect"] == "serial" else f"{row['collect']}, {row['agreement']}"
            row["mark"] = " (oversubscribed)" if rules.oversubscribed(cell) else ""
            yield row | {"cell": cell, "record": record}


def largest_value(rules: Rules, row: Values) -> str:
    return number(row["record"]["optimum"]["largest_value"])


def target_error(rules: Rules, row: Values) -> str:
    return number(row["evaluation"]["stop_at_error"], 2)


def seeds_at_target(rules: Rules, row: Values) -> str:
    return Tabular(rules.records).reached(row["cell"])


def learning_time(rules: Rules, row: Values) -> str:
    return seconds(rules.estimate(row["cell"], learning_seconds).value)
