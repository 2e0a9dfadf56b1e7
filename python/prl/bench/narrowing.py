"""Launches a small selection of benchmarks again and again, until the intervals of its speedups are narrow.

A core of a shared machine can be slow for seconds. One launch fits into such a spell, and its repetitions then agree
on a speedup that the next launch does not repeat. So each launch gives one value, and the measurement ends early only
at the looks of prl/measuring/estimates.py.
"""

from __future__ import annotations

import math
import shlex
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from benchmarks.speedup import LAUNCH, summarise
from benchmarks.table import short_name
from prl.measuring.decisions import may_stop
from prl.measuring.estimates import half_width
from prl.measuring.series import Series, another_pass_fits, spread
from prl.suite import PROGRAM_AS_TYPED

MOST_ROWS = 8
_SELECTION = "selection"  # the only subject of the series
TIME_LIMIT_SECONDS = 25.0
_HALF_WIDTH = 0.03

Result = dict[str, Any]
# Google Benchmark's document, and what has failed.
Launch = tuple[dict[str, Any], list[str]]


def _wide_rows(summary: Sequence[Result]) -> list[str]:
    with_speedup = [row for row in summary if "estimate" in row]
    # A row without an interval has the half-width NaN, and counts as wide.
    return [short_name(row["name"]) for row in with_speedup if not half_width(row["estimate"]) <= _HALF_WIDTH]


def _joined(launches: Sequence[Launch]) -> Launch:
    """Sorts and numbers the repetitions as if one launch had run them all. Only the last launch can have failed."""
    by_name = defaultdict(list)
    for number, (document, _) in enumerate(launches):
        for result in document["benchmarks"]:
            by_name[result["name"]].append(result | {LAUNCH: number})
    results = []
    for own in by_name.values():
        results += [result | {"repetitions": len(own), "repetition_index": index} for index, result in enumerate(own)]
    return launches[0][0] | {"benchmarks": results}, launches[-1][1]


def launch_until_narrow(
    launch: Callable[[], Launch], keep: Callable[[dict[str, Any]], None], seconds: float = TIME_LIMIT_SECONDS
) -> Launch:
    """The joined results of all launches. `keep` gets them before each further launch, so Ctrl-C loses only one."""
    started = time.monotonic()

    def needs_another(samples: Mapping[str, Sequence[Launch]]) -> list[str]:
        if launches := samples[_SELECTION]:
            document, failures = _joined(launches)
            estimates = [row["estimate"] for row in summarise(document["benchmarks"]) if "estimate" in row]
            is_narrow = all(may_stop(estimate, precision=_HALF_WIDTH) for estimate in estimates)
            if failures or is_narrow or not another_pass_fits(len(launches), time.monotonic() - started, seconds):
                return []
            keep(document)
        return [_SELECTION]

    series = Series(lambda *_: launch(), {_SELECTION: 1}, [needs_another], math.inf)
    list(spread(series))
    return _joined(series.samples[_SELECTION])


def width_note(summary: Sequence[Result]) -> str:
    """A sentence on the speedups whose intervals stayed wide, or '' if there are none."""
    wide = _wide_rows(summary)
    if not wide:
        return ""
    return (
        f"the speedup's interval stayed wider than {100 * _HALF_WIDTH:g} % on each side for {', '.join(wide)}, "
        "so another run may differ."
    )


def longer_command(pattern: str, seconds: float) -> str:
    """The command that launches the same rows for four times as long, which should halve their intervals."""
    return f"{PROGRAM_AS_TYPED} bench --filter={shlex.quote(pattern)} --time-limit {4 * seconds:g}"
