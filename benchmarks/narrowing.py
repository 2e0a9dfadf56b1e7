"""Launches a small selection of benchmarks again and again, until the intervals of its speedups are narrow.

A core of a shared machine can be slow for seconds. One launch fits into such a spell, and its repetitions then agree
on a speedup that the next launch does not repeat. So each launch gives one value, and only several can end the
measurement early.
"""

from __future__ import annotations

import shlex
import time
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any

from benchmarks.speedup import LAUNCH, summarise
from benchmarks.table import short_name
from prl.measuring.estimates import half_width
from prl.suite_path import PROGRAM_AS_TYPED

MOST_ROWS = 8
_FEWEST_LAUNCHES = 5
TIME_LIMIT_SECONDS = 25.0
_HALF_WIDTH = 0.03

Result = dict[str, Any]
# Google Benchmark's document, and what has failed.
Launch = tuple[dict[str, Any], list[str]]


def _wide_rows(summary: Sequence[Result]) -> list[str]:
    with_speedup = [row for row in summary if "estimate" in row]
    # A row without an interval has the half-width NaN, and counts as wide.
    return [short_name(row["name"]) for row in with_speedup if not half_width(row["estimate"]) <= _HALF_WIDTH]


def _renumber(results: list[Result]) -> None:
    """Sorts and numbers the repetitions as if one launch had run them all."""
    totals = Counter(result["name"] for result in results)
    names = list(totals)
    results.sort(key=lambda result: names.index(result["name"]))
    seen: Counter[str] = Counter()
    for result in results:
        result.update(repetitions=totals[result["name"]], repetition_index=seen[result["name"]])
        seen[result["name"]] += 1


def launch_until_narrow(
    launch: Callable[[], Launch], keep: Callable[[dict[str, Any]], None], seconds: float = TIME_LIMIT_SECONDS
) -> Launch:
    """The joined results of all launches. `keep` gets them before each further launch, so Ctrl-C loses only one."""
    started = time.monotonic()
    document, failures = launch()
    launches = 1
    while not failures:
        summary = summarise(document["benchmarks"])
        has_speedup = any("estimate" in row for row in summary)
        is_narrow = launches >= _FEWEST_LAUNCHES and not _wide_rows(summary)
        seconds_with_another = (time.monotonic() - started) * (launches + 1) / launches
        if not has_speedup or is_narrow or seconds_with_another > seconds:
            break
        keep(document)
        further, failures = launch()
        document["benchmarks"] += [result | {LAUNCH: launches} for result in further["benchmarks"]]
        _renumber(document["benchmarks"])
        launches += 1
    return document, failures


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
