"""The functions behind the rows and columns that experiments/studies/rules.toml declares."""

from __future__ import annotations

from prl.report.records import Record
from prl.study.kinds import QuantityKind, measures


@measures(QuantityKind("1/s, or samples per insert", "timing"))
def replay_rate(record: Record, key: str) -> float:
    return float(record["replay"][key])
