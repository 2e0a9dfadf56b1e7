"""The functions behind the rows and columns that experiments/studies/rules.toml declares."""

from __future__ import annotations

from functools import partial

import numpy as np

from prl.study.kinds import QuantityKind, measures
from prl.study.planning.table import Values
from prl.report.records import Record
from plots.render.formats import censored, percent
from plots.tables.columns import at_target as at_target
from plots.verdicts import Verdict
from plots.verdicts.rules import Rules, first_episode_steps, steps_taken


def rows_that_ran(rules: Rules, parameters: Values) -> list[Values]:
    return [row for row in parameters["rows"] if rules.seeds(row["cell"])]


def learning_verdict(rules: Rules, row: Values) -> Verdict:
    return rules.held_evidence(row["label"], row["cell"], row).verdict


def share_without_lag(rules: Rules, row: Values) -> str:
    staleness = rules.staleness(row["cell"])
    return percent(round(staleness.shares[0], 2) if 0 in staleness.lags else 0.0)


@measures(QuantityKind("1/s, or samples per insert", "timing"))
def replay_rate(record: Record, key: str) -> float:
    return float(record["replay"][key])


def steps_to_good_episode(rules: Rules, row: Values) -> str:
    steps = rules.values(row["cell"], partial(first_episode_steps, above=row["episode_return"]))
    return censored(float(np.median(steps)), min(rules.values(row["cell"], steps_taken)))
