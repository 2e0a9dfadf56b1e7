"""The findings and the picture that set each architecture's return over its number of workers."""

from __future__ import annotations

from prl.records import Record
from prl.study import kinds


@kinds.measures(kinds.COUNT)
def samples_per_update(record: Record) -> float:
    epochs = record["configuration"]["hyperparameters"].get("epochs", 1)
    return float(epochs * record["counts"]["environment_steps"] / record["counts"]["updates"])
