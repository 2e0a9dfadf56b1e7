"""Groups the records that differ only in their seed, and draws each group as a median with a band."""

from __future__ import annotations

import json
import re
import shlex
import textwrap
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.lines import Line2D

from prl.options import typed
from prl.records import COMMAND, Record

Curve = tuple[list[float], list[float]]  # positions and returns
_MOST_POINTS = 200
_NEARLY_WHOLE = 0.95
_NAMED_FIRST = ("algorithm", "environment", "preset", "collect", "workers")
_OF_READING = ("steps_factor", "steps_unit", "return_tag")  # how prl read a command's log
_LABEL_WIDTH = 80


def _learner_from(record: Record) -> str | None:
    """The checkpoint whose learner the run took over. Older records name it only in their command."""
    with suppress(ValueError):
        return typed(shlex.split(record.get("command", ""))).get("--learner-from")
    return None


def _settings(record: Record) -> dict[str, Any]:
    settings = dict(record.get("configuration", {}))
    settings.pop("seed", None)
    if record.get("kind") == COMMAND:
        settings |= {key: record.get(key) for key in _OF_READING}
    else:
        settings.setdefault("learner_from", _learner_from(record))
    if settings.get("auto_workers"):  # it may choose other threads in each run
        settings |= {"workers": "auto", "learner_threads": "auto"}
    hyperparameters = settings.pop("hyperparameters", {})
    return {**dict.fromkeys(_NAMED_FIRST), **hyperparameters, **settings}


def _seed(record: Record) -> Any:
    return record.get("configuration", {}).get("seed")


def _common_command(records: Sequence[Record]) -> str | None:
    """The user's command with {seed} for each run's seed, or None if the commands differ in anything else."""
    commands = [re.split(r"(\d+)", record["command"]) for record in records]
    if len(set(map(len, commands))) > 1:
        return None
    seeds = tuple(str(_seed(record)) for record in records)
    common = ""
    for parts in zip(*commands, strict=True):
        if len(set(parts)) == 1:
            common += parts[0]
        elif parts == seeds:
            common += "{seed}"
        else:
            return None
    return common


def _by_command(paths: list[Path], records: Mapping[Path, Record]) -> list[list[Path]]:
    """Divides the runs of users' own trainers, whose settings are only in their commands."""
    if records[paths[0]].get("kind") != COMMAND:
        return [paths]
    groups: list[list[Path]] = []
    for path in paths:
        for group in groups:
            if _common_command([records[member] for member in (*group[:2], path)]) is not None:
                group.append(path)
                break
        else:
            groups.append([path])
    return groups


def seed_groups(records: Mapping[Path, Record], kinds: Mapping[Path, str]) -> list[list[Path]]:
    """Where a seed occurs twice, the runs differ in something unrecorded, such as the code, so they stay apart."""
    alike: dict[str, list[Path]] = {}
    for path, record in records.items():
        key = json.dumps([record.get("kind"), kinds[path], _settings(record)], sort_keys=True)
        alike.setdefault(key, []).append(path)
    groups = []
    for same_settings in alike.values():
        for paths in _by_command(same_settings, records):
            seeds = {_seed(records[path]) for path in paths}
            groups += [paths] if len(seeds) == len(paths) else [[path] for path in paths]
    return groups


def label_of(group: Sequence[Record], others: Sequence[Record]) -> str:
    """The group's command, or its algorithm and as many of its settings as tell it from the others."""
    if group[0].get("kind") == COMMAND:
        return textwrap.fill(_common_command(group) or "", _LABEL_WIDTH, max_lines=3)
    settings = _settings(group[0])
    algorithm = settings.pop("algorithm")
    words = [str(algorithm)]
    alike = [other for other in map(_settings, others) if other["algorithm"] == algorithm]
    for name, value in settings.items():
        if any(other.get(name) != value for other in alike):
            words.append(f"no {name}" if value in (None, "") else f"{name} {value}")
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
