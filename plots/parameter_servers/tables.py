"""The rows and columns of the parameter servers' tables that their study's file cannot state."""

from __future__ import annotations

import numpy as np

from prl.study.kinds import BYTES, LAG, SPEED, measures
from prl.study.planning.table import Values
from prl.report.estimates.declared import built_in_table
from prl.report.records import Record
from plots.render.blocks import Table
from plots.render.formats import censored, number
from plots.parameter_servers.quantities import changes_of, changes_to, transitions_to
from plots.tabular.runs import Tabular, steps_taken, updates_per_second
from plots.tabular.tables import recorded_rows
from plots.verdicts import Verdict, judge_below
from plots.verdicts.controls import control_table
from plots.verdicts.rules import Rules

PART = 0.05  # of the largest |Q*|: where a passage counts


def label(record: Record) -> str:
    own = record["configuration"]
    if own["agreement"] == "none":
        return "single learner"
    if own["agreement"] == "shared":
        return "one shared table"
    if own["agreement"] == "experience":
        return "experience sent"
    if own["agreement"] == "gradients":
        return "gradients sent, no barrier"
    if own["schedule"] == "lock-step":
        return "synchronous: averaged"
    kept = "" if own["refresh_after_merge"] else ", kept stale"
    return f"asynchronous: merged, rate {number(own['merge_rate'], 2)}{kept}"


def form(rules: Rules, row: Values) -> str:
    return f"{label(row['record'])}{row['mark']}"


def server_rows(tabular: Tabular) -> list[dict[str, str]]:
    """The `cell` and the `label` of each configuration that synchronises after every update."""
    rows = recorded_rows(tabular, {"groups": ["servers"]})
    return [{"cell": row["cell"], "label": f"{row['environment']} ({label(row['record'])})"} for row in rows]


def gain_table(rules: Rules, comparison: str, table: str) -> Table:
    """The gains over one worker, for the rows of a declared table."""
    view = built_in_table("parameter_servers", table)
    return control_table(rules, f"parameter_servers.{comparison}", view.entry["rows"], "one worker alone")


@measures(SPEED)
def rate_with_cores(record: Record) -> float:
    return np.nan if record["oversubscribed"] else updates_per_second(record)


@measures(BYTES)
def bytes_per_update(record: Record) -> float:
    return float(record["counts"]["server_bytes"] / record["counts"]["updates"])


@measures(LAG)
def merge_lag(record: Record) -> float:
    return float(record["lag"]["mean"]) if "merged" in label(record) else np.nan


def median_transitions(rules: Rules, row: Values) -> str:
    runs = rules.seeds(row["cell"])
    return censored(np.median([transitions_to(run, PART) for run in runs]), min(map(steps_taken, runs)))


def median_changes(rules: Rules, row: Values) -> str:
    runs = rules.seeds(row["cell"])
    return censored(np.median([changes_to(run, PART) for run in runs]), min(map(changes_of, runs)))


def coordination_rows(rules: Rules, parameters: Values) -> list[Values]:
    average, merge = parameters["pair"]
    pairs = {
        "averaged / merged, after every update": (average, merge),
        "averaged / merged, after 16 updates": parameters["rarer"],
        "averaged / the serial code": (average, parameters["serial"]),
        "merged / the serial code": (merge, parameters["serial"]),
    }
    return [{"label": text, "cell": cell, "baseline": baseline} for text, (cell, baseline) in pairs.items()]


def coordination_verdict(rules: Rules, row: Values) -> Verdict | str | None:
    if [row["cell"], row["baseline"]] != list(row["pair"]):
        return "beside it"
    ratio = rules.estimates.of("parameter_servers.speedup", *row["pair"])
    why = Tabular(rules.records, "parameter_servers").why_not(row["pair"])
    return why or (judge_below(ratio, row["line"]) if ratio else None)
