"""Pairs that wait for nobody beside random pairs in rounds, where one worker is slower than the others."""

from __future__ import annotations

import math

import numpy as np

from prl.study.definitions import Experiment
from prl.study.kinds import BYTES, LAG, measures
from prl.report.records import Record
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, estimate_cells, number
from plots.verdicts.rules import UNPAIRED, Rules
from plots.gossip.traffic import Traffic
from plots.verdicts import Verdict, judge_above
from prl.statistics import Estimate


@measures(BYTES)
def bytes_a_step(record: Record) -> float:
    """Of weights that all workers send."""
    return Traffic(record, "gossip").total / float(record["counts"]["environment_steps"])


@measures(LAG)
def late_lag(record: Record) -> float:
    """95th percentile of the averages' lags; their mean is 1 by counting. Nan where nobody had to be late."""
    lags = [entry["lag"] for entry in record["staleness"] for _ in range(entry["segments"])]
    return float(np.quantile(lags, 0.95, method="inverted_cdf")) if lags and max(lags) > 0 else math.nan


_COMPARISONS = {
    "steps/s": "steps_per_second",
    "evaluation, mean over the run": "mean_over_run",
    "disagreement, mean over the run": "disagreement_over_run",
    "bytes a step": "bytes_a_step",
    "lag of an average, 95th percentile": "late_lag",
}


def judge_pairs(experiment: Experiment, rules: Rules) -> tuple[Estimate | None, Verdict]:
    """Ratio of speeds and what is made of it."""
    parameters = experiment.parameters
    cells = [parameters["pairs"], parameters["mixing"]]
    ratio = rules.estimates.of("gossip.asynchronous_speedup", *cells)
    if ratio is None:
        return None, rules.why_not(cells) or UNPAIRED
    return ratio, rules.why_not_timed(cells) or judge_above(ratio, parameters["line"] * parameters["ideal"])


def pairs_table(experiment: Experiment, rules: Rules) -> Table:
    ratio, verdict = judge_pairs(experiment, rules)
    parameters, rows = experiment.parameters, []
    what = f"ratio of steps/s; {parameters['ideal']:g} at most"
    if ratio is None:
        rows.append(Row((what, *[NOTHING] * 4, verdict), measured=False))
    else:
        rows.append(Row((what, NOTHING, *estimate_cells(ratio), verdict)))
        for name, comparison in _COMPARISONS.items():
            mixing, pairs = (rules.estimates.of(f"gossip.{comparison}", parameters[key]) for key in ("mixing", "pairs"))
            figures = estimate_cells(pairs) if pairs else (NOTHING,) * 3
            rows.append(Row((name, number(mixing.value) if mixing else NOTHING, *figures, "")))
    columns = ("quantity", "in rounds", "asynchronous", "95 % interval", "launches", "verdict")
    title = "Gossip with emulated steps, where one of four workers is four times slower"
    return Table(experiment.id, title, columns, tuple(rows), frozenset({1, 2, 3, 4}))
