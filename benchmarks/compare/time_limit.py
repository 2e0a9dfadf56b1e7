"""Lets several measurements share one time limit, so that all get about as many passes, spread over the whole time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice

from prl.measuring import clock

# A turn runs A B and then B A, so that each side goes first equally often.
_PASSES_OF_A_TURN = 2


def share_time(measurements: Sequence[Iterator[None]], seconds: float) -> None:
    """Runs the measurements in turns, dropping each once its longest turn no longer fits. Each yields after a pass.

    The first turn does not count as the longest, since it compiles and tries every variant.
    """
    budget = clock.Budget(seconds)
    longest = dict.fromkeys(measurements, 0.0)
    first_turn = True
    while longest:
        for measurement in list(longest):
            left = budget.left()
            if longest[measurement] >= left:
                del longest[measurement]
                continue
            passes = list(islice(measurement, _PASSES_OF_A_TURN))
            if not passes:
                del longest[measurement]
            elif not first_turn:
                longest[measurement] = max(longest[measurement], left - budget.left())
        first_turn = False
