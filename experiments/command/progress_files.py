"""Reads CSV files and their like. They are watched while the program runs, since most rows do not give their time."""

from __future__ import annotations

import codecs
import csv
import math
import re
from collections import defaultdict
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

from experiments.command.reports import KNOWN, Point, Reports, changed_files, interpolated, joined, number_in
from prl.records import UNKNOWN_UNIT

_NAMES = r"(?i)\.(csv|tsv|txt|log|dat)$"
_MOST_BYTES = 1 << 26
_MOST_TITLE_LINES = 200
_CLOCK_TICK_SECONDS = 0.02  # A file's time comes from a coarse clock, which lags.
_WATCHED_FOLDERS = 100
# Stable-Baselines3, Spinning Up and rlpyt define these columns as the environment steps of all workers.
_TOTALS = ("time/total_timesteps", "TotalEnvInteracts", "Diagnostics/CumSteps", "CumSteps")
_PFRL_COLUMNS = ["steps", "episodes", "elapsed", "mean", "median"]
_COUNT = re.compile(r"(?i)(\w+/)?((total|global|env|num)[_ ]?)*((time)?steps?|frames?)(_total)?")
_CLOCK = re.compile(r"(?i)(\w+/)?(seconds|(wall_|total_|elapsed_)?time|(time_)?elapsed|CumTime \(s\))")
_SHORTEST_IN_WHOLE_SECONDS = 50
_LEAST_CLOCK_SHARE = 0.5
_LEAST_RUN_SHARE = 0.02  # A column of minutes spans at most a sixtieth of the run's seconds.


def _text_of(path: Path) -> str:
    data = path.read_bytes()
    encoding = "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"
    return data.decode(encoding, errors="replace").replace("\r\n", "\n").replace("\r", "\n")


def _cells(line: str, separator: str) -> list[str]:
    with suppress(csv.Error):
        return [
            cell.strip() for cell in next(csv.reader([line.strip(" ")], delimiter=separator, skipinitialspace=True))
        ]
    return []


def _header(line: str, steps_tag: str) -> tuple[str, list[str], str] | None:
    """The separator, the columns and the column of the steps, if the line is a header."""
    for separator in "\t;,| ":
        columns = _cells(line.lstrip("#"), separator)
        wanted = [steps_tag] if steps_tag else [*_TOTALS, *filter(_COUNT.fullmatch, columns)]
        found = [column for name in wanted for column in columns if column.lower() == name.lower()]
        if found and len(columns) > 1 and all(math.isnan(number_in(column)) for column in columns):
            return separator, columns, found[0]
    return None


def _is_clock(name: str, points: list[Point], run_seconds: float) -> bool:
    """A column named 'time' may also hold each iteration's duration, another unit, or coarsely rounded seconds."""
    span = points[-1].value - points[0].value
    if span < _SHORTEST_IN_WHOLE_SECONDS and all(point.value.is_integer() for point in points):
        return False
    if span < _LEAST_RUN_SHARE * run_seconds and not name.lower().endswith(("seconds", "(s)")):
        return False
    rises = all(before.value <= after.value for before, after in pairwise(points))
    return rises and _LEAST_CLOCK_SHARE * (points[-1].seconds - points[0].seconds) < span <= run_seconds


def _has_decimal_commas(lines: list[str], separator: str, steps_column: int) -> bool:
    """Titles and dates say nothing of it, and counts like 4,096 show that commas separate thousands."""
    if separator == ",":
        return False
    rows = [_cells(line, separator) for line in lines if "," in line]
    rows = [row for row in rows if len(row) > steps_column and row[steps_column][:1].isdigit()]
    counts = [row[steps_column] for row in rows if "," in row[steps_column]]
    if counts and all(math.isfinite(number_in(count)) for count in counts):
        return False
    numbers = "\n".join(cell for row in rows for cell in row if re.fullmatch(r"[-+\N{MINUS SIGN}\d.,eE]+", cell))
    return "," in numbers and not re.search(r"(?m)^[^.\n]*\.(\d\d?|\d{4,})$|,\d{3}\.", numbers)


def _read_table(text: str, lengths: list[tuple[float, float]], steps_tag: str, until_seconds: float) -> Reports:
    """`lengths` are the numbers of lines that the file has had, each with its seconds since the launch."""
    reports = Reports()
    lines = text.split("\n")
    first_length = lengths[0][0]
    has_decimal_commas = False
    separator = ","
    columns: list[str] = []
    for number, line in enumerate(lines, 1):
        # What precedes the first steps may have been written before the start-up, so its time says nothing of theirs.
        if not any(point.steps for point in reports.series["steps"][-1:]):
            lengths = [length for length in lengths if length[0] >= number] or lengths
        seconds = interpolated(lengths, number)
        if seconds > until_seconds or (number > _MOST_TITLE_LINES and not columns):
            break
        cells = _cells(line, separator)
        if has_decimal_commas:
            cells = [cell.replace(".", "").replace(",", ".") for cell in cells]
        row = dict(zip(columns, cells, strict=False))
        steps = number_in(row.get(reports.steps_tag))
        if math.isfinite(steps) and len(cells) >= len(list(filter(None, columns))) and not any(cells[len(columns) :]):
            # A program that appends to its file leaves the rows of earlier runs above its own.
            if number <= first_length + 1 and reports.series["steps"] and steps < reports.series["steps"][-1].steps:
                reports.series.clear()
                reports.warnings = [f"the steps in its file start again in line {number}, so earlier rows are omitted"]
            reports.add_row(steps, seconds, row)
        elif header := _header(line, steps_tag):
            if header != (separator, columns, reports.steps_tag):
                separator, columns, reports.steps_tag = header
                has_decimal_commas = _has_decimal_commas(lines[number:], separator, columns.index(reports.steps_tag))
        elif len(cells) > 1 and columns and row.get(reports.steps_tag) != "" and re.match(r"[^#]*\d", line):
            reports.note_unread(line)
    reports.unit = KNOWN if reports.steps_tag in _TOTALS else UNKNOWN_UNIT
    if columns[: len(_PFRL_COLUMNS)] == _PFRL_COLUMNS:
        reports.unit = KNOWN
        for name in ("mean", "median"):
            reports.series[f"eval/{name}"] = reports.series.pop(name, [])
    clocks = [(name, points) for name, points in reports.series.items() if _CLOCK.fullmatch(name)]
    reports.series["seconds"] = next((points for name, points in clocks if _is_clock(name, points, until_seconds)), [])
    return reports


class ProgressFiles:
    """The text files that change below a folder. One thread may search for them while another measures them."""

    def __init__(self, root: Path, started_at: float):
        self._root = root
        self._started_at = started_at
        self._lengths: dict[Path, list[tuple[float, float]]] = {}

    def search(self, most_folders: float = _WATCHED_FOLDERS) -> None:
        for path in changed_files(self._root, self._started_at - _CLOCK_TICK_SECONDS, _NAMES, most_folders):
            self._lengths.setdefault(path, [])

    def measure(self) -> None:
        """Lines are counted and not bytes, because loggers rewrite their file when it gains a column."""
        for path, lengths in list(self._lengths.items()):
            with suppress(OSError):
                status = path.stat()
                seconds = status.st_mtime - self._started_at
                if status.st_size > _MOST_BYTES:
                    lengths.clear()
                elif not lengths or seconds > lengths[-1][1]:
                    lines = len(_text_of(path).splitlines())
                    if not lengths or lines > lengths[-1][0]:
                        lengths.append((lines, seconds))

    def read(self, steps_tag: str, until_seconds: float, was_stopped: bool) -> list[Reports]:
        """Files whose names differ only in their digits are pieces of one log. Raises ValueError if all overlap."""
        self.search(math.inf)
        self.measure()
        logs = defaultdict(list)
        # The coarse clock can date a file before the launch, and rows at such times would miss the curve.
        earliest = min(_CLOCK_TICK_SECONDS, until_seconds)
        for path, measured in sorted(self._lengths.items()):
            lengths = [(lines, max(earliest, seconds)) for lines, seconds in measured]
            if lengths and path.is_file():
                text = _text_of(path)
                if was_stopped:
                    text = text.rpartition("\n")[0]  # An unfinished line may end within a number.
                piece = _read_table(text, lengths, steps_tag, until_seconds)
                piece.source = f"the column {piece.steps_tag} of {path.name}"
                if piece.series["steps"] or piece.unread_lines:
                    logs[re.sub(r"\d+", "", path.name)].append(piece)
        found = []
        errors = []
        for pieces in logs.values():
            try:
                found.append(joined(pieces, "progress files", ["steps"]))
            except ValueError as error:
                errors.append(error)
        if errors and not any(len(log.counts) > 1 for log in found):
            raise errors[0]
        return found
