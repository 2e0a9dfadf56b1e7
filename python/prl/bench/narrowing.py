"""When a small selection of benchmarks is launched again: until the intervals of its speedups are narrow.

A core of a shared machine can be slow for seconds. One launch fits into such a spell, and its repetitions then agree
on a speedup that the next launch does not repeat. So each launch gives one value, and the measurement ends early only
at the looks of prl/measuring/estimates.py.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from prl.bench.passes import Launched, NeedsPass
from prl.bench.results import Result, short_name
from prl.bench.speedup import summarise
from prl.measuring.decisions import may_stop
from prl.measuring.estimates import half_width
from prl.measuring.series import another_pass_fits
from prl.suite import PROGRAM_AS_TYPED

MOST_ROWS = 8
TIME_LIMIT_SECONDS = 25.0
HALF_WIDTH = 0.03


def until_narrow(limit_seconds: float) -> NeedsPass:
    def needs_pass(launched: Launched, passes: int, seconds: float) -> bool:
        if launched.failures or not another_pass_fits(passes, seconds, limit_seconds):
            return False
        estimates = [row["estimate"] for row in summarise(launched.results) if "estimate" in row]
        return not all(may_stop(estimate, precision=HALF_WIDTH) for estimate in estimates)

    return needs_pass


def wide_rows(summary: Sequence[Result]) -> list[str]:
    with_speedup = [row for row in summary if "estimate" in row]
    # A row without an interval has the half-width NaN, and counts as wide.
    return [short_name(row["name"]) for row in with_speedup if not half_width(row["estimate"]) <= HALF_WIDTH]


def longer_command(pattern: str, seconds: float) -> str:
    """The command that launches the same rows for four times as long, which should halve their intervals."""
    return f"{PROGRAM_AS_TYPED} bench --filter={shlex.quote(pattern)} --time-limit {4 * seconds:g}"
