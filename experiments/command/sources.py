"""Chooses which of a run's logs is read, and settles the unit of its steps."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Sequence
from statistics import fmean, median_high

from experiments.command.reports import KNOWN, STATED, Point, Reports
from prl.records import REPEATED_COUNTS, UNKNOWN_UNIT

Reader = Callable[[], Iterable[Reports | None]]


def best_source(printed: Reports, readers: Sequence[Reader], return_tag: str) -> Reports:
    """The printed lines if their steps advance, or else the first log that has the returns. Raises ValueError."""
    if len(printed.counts) > 1:
        return printed
    found = [printed]
    errors = []
    for read in readers:
        try:
            found += filter(None, read())
        except ValueError as error:
            errors.append(error)
    usable = [log for log in found if len(log.counts) > 1]
    if errors and not usable:
        raise errors[0]
    if not usable:
        return max(found, key=lambda log: (len(log.counts), log.unread_lines))
    best = max(usable, key=lambda log: (bool(log.named(return_tag)), bool(log.return_tag(return_tag))))
    # Another log of the same run proves the unit if it has the same counts.
    totals = [log for log in usable if log.unit == KNOWN and not _arrives_for_each_worker(log, None)]
    if any(len(best.counts ^ log.counts) <= 1 for log in totals):
        best.unit = KNOWN
    if not best.return_tag(return_tag) and best.are_printed:
        best.warnings.append(f"no returns were found: give --return-tag one of {best.offered('ret|rew|score')}")
    return best


def _arrives_for_each_worker(reports: Reports, workers: int | None) -> bool:
    counts = [point.steps for point in reports.series[reports.clock]]
    if not counts or workers == 1 or not reports.are_printed:
        return False
    # One process may report its training and its evaluation apart, at the same count.
    evaluations = Counter(point.steps for point in reports.series["evaluation_return"])
    arrivals = (Counter(counts) - evaluations) | evaluations
    starts_again = counts[0] < max(counts) and counts[0] in counts[counts.index(max(counts)) :]
    return median_high(arrivals.values()) >= (workers or 2) and not starts_again


def _mean_of_workers(points: list[Point]) -> list[Point]:
    by_count = defaultdict(list)
    for point in sorted(points):
        by_count[point.steps].append(point)
    return [Point(*map(fmean, zip(*same, strict=True))) for same in by_count.values()]


def _numbers_iterations_from_zero(reports: Reports) -> bool:
    """A return at count 0 may precede the training, but a loss or a speed follows an iteration."""
    of_training = [points for tag, points in reports.series.items() if re.search("(?i)loss|fps", tag)]
    return any([point.steps for point in points[:2]] == [0, 1] for points in of_training)


def settle_unit(reports: Reports, is_named: bool, factor: float | None, workers: int | None) -> None:
    """`is_named` says whether the user chose the counter. `workers` is None where their number is unknown."""
    if is_named:
        reports.unit = STATED
    if _arrives_for_each_worker(reports, workers):
        reports.unit = REPEATED_COUNTS
        for tag, points in reports.series.items():
            reports.series[tag] = _mean_of_workers(points)
    elif reports.unit == STATED and any(count % 1 for count in reports.counts):
        reports.unit = UNKNOWN_UNIT
    if factor:
        reports.unit = STATED
        first = 1 if _numbers_iterations_from_zero(reports) else 0
        for tag, points in reports.series.items():
            reports.series[tag] = [point._replace(steps=(point.steps + first) * factor) for point in points]
