"""Scaling curves as data: for each parallel mode, its speedup by the number of workers."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass

from prl.report.estimates.declared import declarations
from prl.report.estimates.measured import Measured
from plots.pages.standard.groups import Group, groups_of
from prl.report.records import RecordSet
from plots.tables.host_column import hosts_suffix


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
    title: str  # the group's title
    scaling: str
    mode: str  # the parallel mode, with the number of hosts if there are several
    baseline: str
    baseline_workers: int
    points: tuple[Point, ...]  # by ascending workers, without the baseline
    label: str = ""  # `mode` as pages name it


def _by_hosts(points: list[Point]) -> list[list[Point]]:
    """Splits points into curves by their hosts. Points on several hosts share a curve if no worker count repeats."""
    spanning = [point for point in points if point.hosts > 1]
    grows = len({point.workers for point in spanning}) == len(spanning)
    lines = defaultdict(list)
    for point in sorted(points, key=lambda point: point.workers):
        lines[point.hosts > 1 if grows else point.hosts].append(point)
    return list(lines.values())


def curves_of(group: Group) -> list[Curve]:
    by_mode = defaultdict(list)
    for cell in group.having("throughput"):
        if speedup := cell.estimates.get("speedup"):
            efficiency = cell.estimates.get("efficiency")
            point = Point(cell.workers, cell.hosts, speedup, efficiency, cell.estimates["throughput"])
            by_mode[cell.study_label, cell.label, speedup.baseline].append(point)
    curves = []
    for (mode, label, baseline), points in by_mode.items():
        first = group.known[baseline].workers
        for line in _by_hosts(points):
            hosts = hosts_suffix(point.hosts for point in line)
            of_group = (group.study, group.name, group.title, group.scaling)
            curves.append(Curve(*of_group, mode + hosts, baseline, first, tuple(line), label + hosts))
    return curves


def scaling_curves(records: RecordSet) -> list[Curve]:
    """The scaling curves of all studies that have the standard comparisons."""
    studies = dict.fromkeys(entry.study for entry in declarations(records.plan) if entry.optional)
    return [curve for study in studies for group in groups_of(records, study) for curve in curves_of(group)]
