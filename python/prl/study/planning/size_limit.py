"""Limits a study's size, since every run is held in memory and a group's configurations are compared in all pairs."""

from __future__ import annotations

import sys
from collections.abc import Iterable

from prl.study.planning.configuration import Amounts, Configuration

MOST_CONFIGURATIONS = 2_000
MOST_RUNS = 100_000
MOST_COMPARISONS = 20_000
MOST_TABLE_ENTRIES = 100_000


def check_count(count: int, most: int, what: str, keys: str) -> None:
    """Raises ValueError above `most`. Callers count first, since a few short lists have billions of combinations."""
    if count > most:
        raise ValueError(f"the study would have more than {most:,} {what}: shorten {keys}, or split the study")


def check_size(cells: Iterable[Configuration], amounts: Amounts, profile: str = "", sweep_length: int = 1) -> None:
    """Raises ValueError if the study is too large. Without a `profile`, only runs that every profile has count.

    `sweep_length` is the number of worker counts of a sweep that lists none.
    """
    configurations = 0
    runs = 0
    for cell in cells:
        copies = (len(cell.worker_counts) or sweep_length) if "{workers}" in cell.name else 1
        configurations += copies
        is_omitted = profile in cell.omit_in if profile else bool(cell.omit_in)
        if not is_omitted:
            runs += copies * max(cell.count(amounts, sys.maxsize), cell.tuning_seeds)
    if configurations > MOST_CONFIGURATIONS or runs > MOST_RUNS:
        raise ValueError(
            f"the study has at least {runs:,} runs of {configurations:,} configurations, and the limits are "
            f"{MOST_RUNS:,} runs and {MOST_CONFIGURATIONS:,} configurations: "
            "lower replicates, give fewer cells or worker_counts, or split the study"
        )
