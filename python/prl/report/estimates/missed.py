"""Censors an estimate of the steps or seconds to a target when at least half of the seeds miss it.

The typical seed then needs more than its run had. Any finite figure would measure the length of the runs.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

from prl.report.estimates.measured import Measured
from prl.study.planning.comparison import Declaration


def with_misses(measured: Measured, declaration: Declaration, missed: Sequence[Sequence[bool]]) -> Measured:
    """Censors the estimate. `missed` has a flag for each seed of the subject, and then of the baseline, if any.

    The interval keeps its uncensored end, so that a verdict can still rest on that.
    """
    sides = zip(("subject", "baseline"), missed, strict=False)
    unreached = tuple(side for side, seeds in sides if 2 * sum(seeds) >= len(seeds))
    if not unreached:
        return measured
    measured = replace(measured, unreached=unreached)
    if len(unreached) > 1:
        return replace(measured, value=math.nan, low=math.nan, high=math.nan)
    numerator = "baseline" if declaration.inverse else "subject"
    if numerator in unreached:
        return replace(measured, value=math.inf, high=math.nan if math.isnan(measured.low) else math.inf)
    least = -math.inf if "difference" in declaration.estimator else 0.0
    return replace(measured, value=least, low=math.nan if math.isnan(measured.high) else least)
