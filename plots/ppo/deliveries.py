"""The communication table's figures by one clock, which prl and Ray start and stop at the same two events.

The verdicts keep the frozen criterion, whose clock for Ray also waits until its actors have answered.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

from plots.ppo.side_by_side import Comparison
from plots.ppo.timing import Timing
from prl.statistics import Estimate

# The names of the comparisons, in the order of the table's rows.
_ROWS = ("weights", "trajectories", "transfer")
_PROGRAMS = ("torch-ray", "mpi", "torch-ray-put")


def _delivery(timing: Timing, cell: str, row: str, as_share: bool) -> Estimate | None:
    """The milliseconds of a round, or their share of it."""
    estimate = timing.estimates.of(f"ppo.{row}_delivery_{'share' if as_share else 'seconds'}", cell)
    if estimate is None or math.isnan(estimate.value):
        return None
    return estimate if as_share else estimate.scaled(1e3)


def has_deliveries(timing: Timing, workers: int) -> bool:
    """Whether every program that ran has timed them. Earlier releases did not, and ranks on several hosts cannot."""
    cells = [f"{program}-{workers}" for program in _PROGRAMS if timing.launches(f"{program}-{workers}")]
    return bool(cells) and all(_delivery(timing, cell, "transfer", as_share=False) for cell in cells)


def as_deliveries(comparisons: Sequence[Comparison], timing: Timing, as_share: bool) -> list[Comparison]:
    delivered = []
    for row, comparison in zip(_ROWS, comparisons, strict=True):
        cells = [f"{program}-{comparison.workers}" for program in _PROGRAMS]
        design, ours, put = (_delivery(timing, cell, row, as_share) for cell in cells)
        delivered.append(replace(comparison, design=design, ours=ours, put=put))
    return delivered


def clock_sentence(one_clock: bool) -> str:
    if not one_clock:
        return "In these records, prl's clock omits a rank's wait for a core, which Ray's clock includes."
    return (
        "Weights are timed from the learner's first send until the last worker holds them, and trajectories from the "
        "end of the last rollout until the learner holds them all. Both include any wait for a core."
    )
