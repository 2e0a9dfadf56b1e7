"""Reads the monitor.csv files of Stable-Baselines3, which have each episode's return r, length l and end time t."""

from __future__ import annotations

import math
import re

from prl.study.command.columns import Length, start_of_run
from prl.study.command.reports import MONITOR_TAG, Point, Reports, joined, number_in
from prl.study.command.table_text import Table

_START_TIME = re.compile(r'"t_start"+: *(\d+\.?\d*)')
_TOGETHER_SECONDS = 0.02  # The episodes that end in one step of a vector environment are written within this time.
SHARED_FILE_ADVICE = "wrap the vector environment in VecMonitor, or give each environment a file of its own"


def check_one_writer(table: Table, lines: list[str], episodes: Reports) -> None:
    """Notes the broken rows that several Monitors leave when each writes at its own position in one file."""
    broken = len(table.unread) + sum(bool(re.fullmatch(r"[-\d.]+", line)) for line in lines)
    for _, cells in table.rows:
        if any(re.search(r"\..*\.|\d-|^$", cells[name]) for name in "rlt") or number_in(cells["l"]) % 1:
            broken += 1
    cause = f"rows are broken, as when several environments write to the same file: {SHARED_FILE_ADVICE}"
    if broken:
        episodes.warnings.append(f"its monitor's {cause}")
    # A run that was killed within a row breaks one too.
    if broken > 1 or (broken and not table.rows):
        episodes.question = cause


def episodes_of(table: Table, first_line: str, lengths: list[Length], started_at: float) -> Reports:
    """This run's episodes in one file. Each point's `steps` is the episode's length, and not yet a running total."""
    reports = Reports(are_printed=False)
    rows = [row for row in table.rows if math.isfinite(number_in(row.cells.get("t")))]
    if not rows:
        return reports
    # A file that is appended to keeps an earlier run's start time, so its last row dates the others.
    start = lengths[-1].seconds - number_in(rows[-1].cells["t"])
    stated = _START_TIME.search(first_line)
    if stated and 0 <= float(stated[1]) - started_at <= lengths[0].seconds + _TOGETHER_SECONDS:
        start = float(stated[1]) - started_at
    for _, cells in rows[start_of_run(rows, "t", lengths[0]) :]:
        episode = Point(number_in(cells["l"]), start + number_in(cells["t"]), number_in(cells["r"]))
        reports.series[MONITOR_TAG].append(episode)
    return reports


def summed(pieces: list[Reports], name: str, run_seconds: float) -> Reports:
    """Merges monitor files into one log, whose step count is the total length of the episodes that have ended."""
    reports = joined(pieces, "monitor files")
    reports.file = name
    reports.source = f"the sum of the episodes' lengths in {name}"
    # The sum lags far behind until each environment has ended an episode, so the speed is taken from then on.
    first_ends = [episode.seconds for piece in pieces for episode in piece.series[MONITOR_TAG][:1]]
    steps = 0.0
    for length, seconds, value in sorted(reports.series.pop(MONITOR_TAG, []), key=lambda episode: episode.seconds):
        steps += length
        if seconds <= max(first_ends) + _TOGETHER_SECONDS:
            reports.series["steps"].clear()
        if seconds <= run_seconds:
            reports.add_row(steps, seconds, {MONITOR_TAG: value})
    return reports
