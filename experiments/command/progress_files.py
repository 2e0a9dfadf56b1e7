"""Watches CSV files and their like while the program runs, since most rows do not give their time."""

from __future__ import annotations

import math
import re
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

from experiments.command.columns import Length, reports_of
from experiments.command.monitor import episodes_of, summed
from experiments.command.reports import Reports, changed_files, is_evaluation_file, joined
from experiments.command.table_text import MOST_BYTES, read_table, text_of

_NAMES = r"(?i)\.(csv|tsv|txt|log|dat)$"
_CLOCK_TICK_SECONDS = 0.02  # A file's time comes from a coarse clock, which lags.
_WATCHED_FOLDERS = 100


class ProgressFiles:
    """The text files that change below a folder. One thread may search for them while another measures them."""

    def __init__(self, root: Path, started_at: float, log_file: str = ""):
        self._root = root
        self._started_at = started_at
        self._log_file = log_file
        self._lengths: dict[Path, list[Length]] = {}

    def search(self, most_folders: float = _WATCHED_FOLDERS) -> None:
        names = "" if self._log_file else _NAMES
        for path in changed_files(self._root, self._started_at - _CLOCK_TICK_SECONDS, names, most_folders):
            if path.match(self._log_file or "*"):
                self._lengths.setdefault(path, [])

    def measure(self) -> None:
        """Lines are counted and not bytes, because loggers rewrite their file when it gains a column."""
        for path, lengths in list(self._lengths.items()):
            with suppress(OSError):
                status = path.stat()
                seconds = status.st_mtime - self._started_at
                if status.st_size > MOST_BYTES:
                    lengths.clear()
                elif not lengths or seconds > lengths[-1].seconds:
                    lines = text_of(path).removesuffix("\n").count("\n") + 1
                    if not lengths or lines > lengths[-1].lines:
                        lengths.append(Length(lines, seconds))

    def read(self, steps_tag: str, until_seconds: float, was_stopped: bool, seconds_tag: str = "") -> list[Reports]:
        """Files whose names differ only in their digits are pieces of one log. Raises ValueError if all overlap."""
        self.search(math.inf)
        self.measure()
        logs: dict[tuple[str, bool], list[Reports]] = defaultdict(list)
        monitors: dict[str, list[Reports]] = defaultdict(list)
        # The coarse clock can date a file before the launch, and rows at such times would miss the curve.
        earliest = min(_CLOCK_TICK_SECONDS, until_seconds)
        for path, measured in sorted(self._lengths.items()):
            if not measured or not path.is_file():
                continue
            lengths = [Length(lines, max(earliest, seconds)) for lines, seconds in measured]
            lines = text_of(path).split("\n")
            if was_stopped:
                lines.pop()  # An unfinished line may end within a number.
            table = read_table(lines, steps_tag)
            file = str(path.relative_to(self._root))
            if table.is_monitor:
                piece = episodes_of(table, lines[0], lengths, self._started_at)
                monitors[self._log_file or re.sub(r"\d+", "[0-9]*", file)].append(piece)
            elif table.rows or table.unread:
                piece = reports_of(table, lengths, path.name, seconds_tag, until_seconds)
                logs[re.sub(r"\d+", "", path.name), is_evaluation_file(file)].append(piece)
            else:
                continue
            piece.file = file
            for line in table.unread:
                piece.note_unread(line)
        found = [summed(pieces, pattern, until_seconds) for pattern, pieces in monitors.items()]
        errors = []
        for pieces in logs.values():
            try:
                found.append(joined(pieces, "progress files", ["steps"]))
            except ValueError as error:
                errors.append(error)
        if errors and not any(len(log.counts) > 1 for log in found):
            raise errors[0]
        return found
