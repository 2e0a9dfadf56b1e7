"""From which bandwidth down a codec wins, measured: exchanges of encoded gradients beside those of plain ones."""

from __future__ import annotations

from statistics import median
from typing import cast

from prl.study.planning.table import Values
from prl.report.estimates.measured import Measured
from plots.render.cells import Number
from plots.render.formats import milliseconds, number
from plots.communication import Costs, update_seconds
from plots.simulated_scaling.exchanges import measured_seconds
from plots.verdicts import Verdict, judge_above, judge_below, not_judged
from plots.verdicts.rules import Rules

_WORKERS = 2


def plain_time(rules: Rules, row: Values) -> str:
    return encoded_time(rules, row | {"codec_value": "direct"})


def encoded_time(rules: Rules, row: Values) -> str:
    return milliseconds(median(measured_seconds(rules.seeds(row["cell"]), row["codec_value"], _WORKERS)))


def time_ratio(rules: Rules, row: Values) -> Measured | None:
    return rules.estimates.of(f"hosts.{row['codec_value']}_time_ratio", row["cell"])


def predicted_ratio(rules: Rules, row: Values) -> Number | None:
    """Encoded over plain, by the crossover's equation."""
    costs = Costs(rules.records)
    if costs.why_not():
        return None
    encoded, plain = (
        update_seconds(4 * row["floats"], cost, _WORKERS, row["link_bits_per_second"] / 8)
        for cost in (costs.typical(row["codec_value"], row["floats"]), None)
    )
    return cast(Number, number(encoded / plain))


def prediction_verdict(rules: Rules, row: Values) -> Verdict:
    ratio = time_ratio(rules, row)
    predicted = predicted_ratio(rules, row)
    if ratio is None or predicted is None:
        return not_judged("no costs of codecs")
    return judge_below(ratio, 1.0) if predicted.value < 1 else judge_above(ratio, 1.0)
