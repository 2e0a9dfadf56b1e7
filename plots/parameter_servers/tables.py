"""The rows and columns of the parameter servers' tables that their study's file cannot state."""

from __future__ import annotations

import numpy as np

from prl.report.numbers import number
from prl.report.records import Record
from prl.study.kinds import BYTES, LAG, SPEED, measures

from ..tabular.runs import updates_per_second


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


@measures(SPEED)
def rate_with_cores(record: Record) -> float:
    return np.nan if record["oversubscribed"] else updates_per_second(record)


@measures(BYTES)
def bytes_per_update(record: Record) -> float:
    return float(record["counts"]["server_bytes"] / record["counts"]["updates"])


@measures(LAG)
def merge_lag(record: Record) -> float:
    return float(record["lag"]["mean"]) if "merged" in label(record) else np.nan
