"""Pairs that wait for nobody beside random pairs in rounds, where one worker is slower than the others."""

from __future__ import annotations

import math

import numpy as np

from prl.report.records import Record
from prl.study.kinds import BYTES, LAG, measures

from .traffic import Traffic


@measures(BYTES)
def bytes_a_step(record: Record) -> float:
    """Of weights that all workers send."""
    return Traffic(record, "gossip").total / float(record["counts"]["environment_steps"])


@measures(LAG)
def late_lag(record: Record) -> float:
    """95th percentile of the averages' lags; their mean is 1 by counting. Nan where nobody had to be late."""
    lags = [entry["lag"] for entry in record["staleness"] for _ in range(entry["segments"])]
    return float(np.quantile(lags, 0.95, method="inverted_cdf")) if lags and max(lags) > 0 else math.nan
