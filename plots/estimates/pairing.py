"""Runs of two configurations are a pair if they have the same replicate number, which is their pass and their seed."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping

from plots.records import Record
from plots.records.method import Method
from prl.measuring.estimates import speedup
from prl.statistics import Estimate

Runs = Mapping[int, Record]


def pairs_of(first: Runs, second: Runs) -> list[tuple[Record, Record]]:
    return [(first[replicate], second[replicate]) for replicate in sorted(first.keys() & second.keys())]


def ratio_in_pairs(
    method: Method, above: Runs, below: Runs, quantity: Callable[[Record], float], among: int = 1
) -> Estimate | None:
    """None without a pair. A single run is compared with all runs of the other side, and gets no interval."""
    if not above or not below:
        return None
    if len(above) == 1 or len(below) == 1:
        sides = (method.estimate([quantity(run) for run in runs.values()]).value for runs in (above, below))
        return method.ratio(*([value] for value in sides))
    numerators = []
    denominators = []
    both_missed = 0
    for pair in pairs_of(above, below):
        numerator, denominator = map(quantity, pair)
        if math.isinf(numerator) and math.isinf(denominator):
            # A seed with which both sides miss a target is kept, as a tie.
            numerator = denominator = 1.0
            both_missed += 1
        numerators.append(numerator)
        denominators.append(denominator)
    if not numerators:
        return None
    if 2 * both_missed >= len(numerators):
        # The typical seed then says nothing about which side is sooner.
        return Estimate(math.nan, math.nan, math.nan, len(numerators))
    return method.ratio(numerators, denominators) if among == 1 else speedup(numerators, denominators, among)
