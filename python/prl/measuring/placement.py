"""A speedup for each placement of the cores (core_distance.py), since a host that moves them changes the speedup."""

from __future__ import annotations

from collections.abc import Sequence

from prl.core_distance import PLACEMENTS
from prl.measuring.estimates import speedup
from prl.statistics import Estimate


def by_placement(
    speeds: Sequence[float], baseline: Sequence[float], placements: Sequence[str]
) -> dict[str, tuple[float, Estimate]]:
    """Each placement's share of the pairs, and their speedup. Empty where the cores did not move.

    `placements` are those of the parallel side's runs. Pairs are spread over a run, so they sample its time.
    """
    found = {}
    for placement in PLACEMENTS:
        if pairs := [
            (own, other) for own, other, at in zip(speeds, baseline, placements, strict=False) if at == placement
        ]:
            found[placement] = (
                len(pairs) / min(len(speeds), len(baseline)),
                speedup([own for own, _ in pairs], [other for _, other in pairs]),
            )
    return found if len(found) > 1 else {}
