"""Scaling curves as data: for each parallel mode, its speedup by the number of workers."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass

from plots.comparing.declared import declarations
from plots.comparing.measured import Measured
from plots.records import RecordSet
from plots.standard.groups import Group, groups_of


@dataclass(frozen=True)
class Point:
    workers: int
    hosts: int
    speedup: Measured
    efficiency: Measured | None
    throughput: Measured


@dataclass(frozen=True)
class Curve:
    study: str
    group: str
    title: str  # of the group
    scaling: str
    mode: str  # with the number of hosts, where there are several
    baseline: str
    baseline_workers: int
    points: tuple[Point, ...]  # by ascending workers, without the baseline


def curves_of(group: Group) -> list[Curve]:
    points = defaultdict(list)
    for cell in group.having("throughput"):
        if speedup := cell.estimates.get("speedup"):
            mode = f"{cell.label}, {cell.hosts} hosts" if cell.hosts > 1 else cell.label
            point = Point(
                cell.workers, cell.hosts, speedup, cell.estimates.get("efficiency"), cell.estimates["throughput"]
            )
            points[mode, speedup.baseline].append(point)
    return [
        Curve(
            group.study,
            group.name,
            group.title,
            group.scaling,
            mode,
            baseline,
            group.known[baseline].workers,
            tuple(line),
        )
        for (mode, baseline), line in points.items()
    ]


def scaling_curves(records: RecordSet) -> list[Curve]:
    """Of all studies that have the standard comparisons."""
    studies = dict.fromkeys(entry.study for entry in declarations(records.plan) if entry.optional)
    return [curve for study in studies for group in groups_of(records, study) for curve in curves_of(group)]
