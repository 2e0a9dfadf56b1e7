"""Chooses which of a run's logs is read, and settles the unit of its steps."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Sequence
from itertools import chain
from statistics import fmean, median_high

from prl.records import REPEATED_COUNTS, UNKNOWN_UNIT
from prl.study.command.reports import KNOWN, SB3_STEPS, STATED, Point, Reports

Reader = Callable[[], Iterable[Reports | None]]
_RETURN_LIKE = re.compile("(?i)return|rew|score")


def _preference(log: Reports, return_tag: str) -> tuple[bool, bool, bool]:
    """The sort key of a log. Monitor files rank below other logs with returns, as they miss unfinished episodes."""
    return bool(log.named(return_tag)), bool(log.return_tag(return_tag)), not log.is_monitor


def _content(log: Reports, return_tag: str) -> tuple[str, list[tuple[float, str]]]:
    """A key that is equal for logs that give the same figures. Its values are text, so that NaN equals itself."""
    tag = log.return_tag(return_tag)
    if not tag:
        return "", [(count, "") for count in sorted(log.counts - {0})]
    values = [(point.steps, str(point.value)) for point in log.series[tag]]
    return log.return_kind(tag), values


def _is_progress_file(log: Reports) -> bool:
    return bool(log.file) and (log.are_printed or log.is_monitor)


def _passed_over(best: Reports, logs: Sequence[Reports], return_tag: str) -> list[Reports]:
    """The other progress files that may hold returns, if the best log is a progress file too."""
    if not _is_progress_file(best):
        return []
    # Stable-Baselines3's progress.csv summarises its monitor files.
    sums_up_monitors = best.steps_tag == SB3_STEPS
    others = [log for log in logs if _is_progress_file(log) and not (log.is_monitor and sums_up_monitors)]
    others = [log for log in others if _content(log, return_tag) != _content(best, return_tag)]
    return [log for log in others if log.return_tag(return_tag) or any(map(_RETURN_LIKE.search, log.series))]


def _check_one_reading(best: Reports, siblings: Sequence[Reports], return_tag: str) -> None:
    """Raises ValueError if another file that the same reader found fits as well, or another column."""
    rivals = [log for log in siblings if log.file and _preference(log, return_tag) == _preference(best, return_tag)]
    if any(_content(log, return_tag) != _content(best, return_tag) for log in rivals):
        names = " and ".join(log.file for log in rivals)
        raise ValueError(f"the files {names} may each be its log: give --log-file one of them")
    if best.question:
        raise ValueError(f"in {best.file}, {best.question}")
    if repeated := best.repeated_columns & {best.steps_tag, best.seconds_tag, best.return_tag(return_tag)} - {""}:
        names = " and ".join(sorted(repeated))
        raise ValueError(f"in {best.file}, columns that differ share the name {names}: give each its own name")


def best_source(printed: Reports, readers: Sequence[Reader], return_tag: str) -> Reports:
    """The printed lines if their steps advance, or else the first log that has the returns. Raises ValueError."""
    if len(printed.counts) > 1:
        return printed
    found = [printed]
    usable_by_reader = []
    errors = []
    for read in readers:
        try:
            logs = list(filter(None, read()))
        except ValueError as error:
            errors.append(error)
        else:
            found += logs
            usable_by_reader.append([log for log in logs if len(log.counts) > 1])
    usable = list(chain(*usable_by_reader))
    if errors and not usable:
        raise errors[0]
    if not usable:
        nearest = max(found, key=lambda log: (len(log.counts), log.unread_lines))
        if nearest.question and nearest.unread_lines:
            raise ValueError(f"in {nearest.file}, {nearest.question}")
        return nearest
    best = max(usable, key=lambda log: _preference(log, return_tag))
    if best.is_evaluation and not best.return_tag(return_tag):
        # The training's own file times the same steps better.
        same = [log for log in usable if _content(log, return_tag) == _content(best, return_tag)]
        best = min(same, key=lambda log: log.is_evaluation)
    siblings = next(logs for logs in usable_by_reader if best in logs)
    others = _passed_over(best, usable, return_tag)
    # A file of evaluations is checked against the files of all folders, and not only against those of its own.
    _check_one_reading(best, [best, *others] if best.is_evaluation and others else siblings, return_tag)
    if others:
        names = " and ".join(log.file for log in others)
        best.warnings.append(f"prl read {best.file} and passed over {names}: --log-file chooses the log")
    # Another log of the same run proves the unit if it has the same counts.
    totals = [log for log in usable if log.unit == KNOWN and not _arrives_for_each_worker(log, None)]
    if any(len(best.counts ^ log.counts) <= 1 for log in totals):
        best.unit = KNOWN
    if not best.return_tag(return_tag) and best.are_printed:
        best.warnings.append(f"no returns were found: give --return-tag one of {best.offered('ret|rew|score')}")
    return best


def _arrives_for_each_worker(reports: Reports, workers: int | None) -> bool:
    counts = [point.steps for point in reports.series[reports.clock]]
    if len(set(counts)) < 2 or workers == 1 or not reports.are_printed:
        return False
    if reports.steps_tag in (SB3_STEPS, "total_timesteps"):
        # One process may print several tables with one count. Only copies of the program repeat every key.
        repeats = [Counter(point.steps for point in points).values() for points in reports.series.values() if points]
        return workers is not None and min(map(median_high, repeats)) >= workers
    # One process may log its training and its evaluation on separate lines with the same step count.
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
    """Whether the log numbers iterations from 0. A loss or a speed at 0 shows that, whereas a return does not."""
    of_training = [points for tag, points in reports.series.items() if re.search("(?i)loss|fps", tag)]
    return any([point.steps for point in points[:2]] == [0, 1] for points in of_training)


def settle_unit(reports: Reports, is_named: bool, factor: float | None, workers: int | None) -> None:
    """Sets the unit of the log's steps, averages lines that each worker repeats, and applies `factor`.

    `is_named` says whether the user chose the counter. `workers` is None where their number is unknown.
    """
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
