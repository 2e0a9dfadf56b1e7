"""Groups the records that differ only in their seed, and draws each group as a median with a band."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.lines import Line2D

from prl.records import Record

Curve = tuple[list[float], list[float]]  # positions and returns
_MOST_POINTS = 200
_NEARLY_WHOLE = 0.95
_NAMED_FIRST = ("algorithm", "environment", "preset", "collect", "workers")


def _settings(record: Record) -> dict[str, Any]:
    settings = dict(record.get("configuration", {}))
    settings.pop("seed", None)
    if settings.get("auto_workers"):  # it may choose other threads in each run
        settings |= {"workers": "auto", "learner_threads": "auto"}
    hyperparameters = settings.pop("hyperparameters", {})
    return {**dict.fromkeys(_NAMED_FIRST), **hyperparameters, **settings}


def seed_groups(records: Mapping[Path, Record], kinds: Mapping[Path, str]) -> list[list[Path]]:
    """Where a seed occurs twice, the runs differ in something unrecorded, such as the code, so they stay apart."""
    alike: dict[str, list[Path]] = {}
    for path, record in records.items():
        alike.setdefault(json.dumps([kinds[path], _settings(record)], sort_keys=True), []).append(path)
    groups = []
    for paths in alike.values():
        seeds = {records[path].get("configuration", {}).get("seed") for path in paths}
        groups += [paths] if len(seeds) == len(paths) else [[path] for path in paths]
    return groups


def label_of(record: Record, others: Sequence[Record]) -> str:
    """The record's algorithm, and as many of its settings as tell it from the others."""
    settings = _settings(record)
    algorithm = settings.pop("algorithm")
    words = [str(algorithm)]
    alike = [other for other in map(_settings, others) if other["algorithm"] == algorithm]
    for name, value in settings.items():
        if any(other.get(name) != value for other in alike):
            words.append(f"{name} {value}")
            alike = [other for other in alike if other.get(name) == value]
    return ", ".join(words)


def draw_seeds(axes: Axes, curves: Sequence[Curve], colour: str, dashes: str) -> tuple[Line2D, str]:
    """Draws the span that all seeds cover. Returns a line for the legend, and what it shows."""
    start = max(at[0] for at, _ in curves)
    end = min(at[-1] for at, _ in curves)
    if len(curves) == 1 or end - start <= max(at[-1] - at[0] for at, _ in curves) / 2:
        # A median would leave out most of the longest run.
        for at, returns in curves:
            (line,) = axes.plot(at, returns, dashes, color=colour, marker="o" if len(at) == 1 else "")
        return line, f"each of {len(curves)} seeds"
    grid = np.linspace(start, end, _MOST_POINTS)
    low, median, high = np.quantile([np.interp(grid, *curve) for curve in curves], (0.25, 0.5, 0.75), axis=0)
    axes.fill_between(grid, low, high, color=colour, alpha=0.15, linewidth=0)
    shown = f"median and quartiles of {len(curves)} seeds"
    if end < _NEARLY_WHOLE * max(at[-1] for at, _ in curves):
        shown += ", until the first ends"
    return axes.plot(grid, median, dashes, color=colour)[0], shown
