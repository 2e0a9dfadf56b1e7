"""The simplest and the fastest mode of each workload."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from plots.records import RecordSet
from plots.studies.whole_training.rankings import short_timing, stated_entries
from plots.studies.whole_training.tables import fastest_table as fastest_table
from prl.statistics import Estimate


def workloads(records: RecordSet) -> Iterator[tuple[dict[str, Any], dict[str, Estimate]]]:
    """Each [[workload]] of the file, with the speedups of its first mode and then its fastest, by label."""
    for stated in stated_entries("workload"):
        ranking = short_timing(records, stated)
        yield stated, {ranking.labels[cell]: ranking.speedups[cell] for cell in ranking.simplest_and_chosen}
