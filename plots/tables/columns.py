"""The functions behind columns that several studies declare."""

from __future__ import annotations

import math
from collections.abc import Callable
from functools import partial

from prl.study.planning.table import Values
from prl.report.estimates.measured import Measured
from plots.render.formats import number, whole
from plots.verdicts.rules import Quantity, Rules, best_training_return, final_return


def at_target(comparison: str, rules: Rules, row: Values) -> Measured | None:
    """The study's comparison for the row's own target, since tasks have different ones."""
    return rules.estimates.of(rules.estimates.prefix + comparison, row["cell"], target=row["threshold_return"])


def _extreme(pick: Callable[[list[float]], float], quantity: Quantity, rules: Rules, row: Values) -> Measured:
    values = rules.values(row["cell"], quantity)
    return Measured(pick(values), math.nan, math.nan, len(values))


def _lag_quantile(probability: float, rules: Rules, row: Values) -> str | None:
    staleness = rules.staleness(row["cell"])
    return whole(staleness.quantile(probability)) if staleness.lags else None


def mean_lag(rules: Rules, row: Values) -> str | None:
    staleness = rules.staleness(row["cell"])
    return number(staleness.mean) if staleness.lags else None


held = partial(at_target, "held")
steps_to_target = partial(at_target, "steps_to_target")
seconds_to_target = partial(at_target, "seconds_to_target")
ends_at_target = partial(at_target, "ends_at_target")
worst_return = partial(_extreme, min, final_return)
best_return = partial(_extreme, max, final_return)
best_round = partial(_extreme, max, best_training_return)
median_lag = partial(_lag_quantile, 0.5)
high_lag = partial(_lag_quantile, 0.95)
largest_lag = partial(_lag_quantile, 1.0)
