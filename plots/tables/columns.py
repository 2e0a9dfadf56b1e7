"""The functions behind columns that several studies declare, and whose figures pool all seeds."""

from __future__ import annotations

from experiments.planning.table import Values
from plots.render.formats import number, whole
from plots.verdicts.rules import Rules


def mean_lag(rules: Rules, row: Values) -> str | None:
    staleness = rules.staleness(row["cell"])
    return number(staleness.mean) if staleness.lags else None


def largest_lag(rules: Rules, row: Values) -> str | None:
    staleness = rules.staleness(row["cell"])
    return whole(staleness.largest) if staleness.lags else None
