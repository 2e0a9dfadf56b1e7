"""Watches CSV files and their like while the program runs, since most rows do not give their time."""

from __future__ import annotations

import math
import re
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

from prl.study.command.columns import Length, reports_of
from prl.study.command.monitor import check_one_writer, episodes_of, summed
from prl.study.command.reports import Reports, changed_files, is_evaluation_file, joined, matches_whole, selected
from prl.study.command.table_text import MOST_BYTES, read_table, text_of

_NAMES = r"(?i)\.(csv|tsv|txt|log|dat)$"
_CLOCK_TICK_SECONDS = 0.02  # A file's time comes from a coarse clock, which lags.
_WATCHED_FOLDERS = 100


class ProgressFiles:
    """The text files that change below a folder. One thread may search for them while another measures them."""

    def __init__(
        self, root: Path, started_at: float, log_file: str = "", prefix: str = "", skipped: Path | None = None
    ):
        """`prefix` is how --log-file names the root. The files below `skipped` belong to another watcher."""
        self._prefix = prefix
        self._skipped = skipped
        self._root = root
        self._started_at = started_at
        self._log_file = log_file
        self._lengths: dict[Path, list[Length]] = {}

    def search(self, most_folders: float = _WATCHED_FOLDERS) -> None:
        names = "" if self._log_file else _NAMES
        for path in changed_files(self._root, self._started_at - _CLOCK_TICK_SECONDS, names, most_folders):
            if self._skipped not in path.parents and selected([path], self._root, self._log_file):
                self._lengths.setdefault(path, [])

    def names(self) -> dict[Path, str]:
        """The files that are read, each with the value of --log-file that selects it."""
        paths = selected(list(self._lengths), self._root, self._log_file)
        return {path: f"{self._prefix}{path.relative_to(self._root)}" for path in paths}

    def measure(self) -> None:
        """Notes each file's length in lines. Bytes would mislead, as loggers rewrite a file that gains a column."""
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

    def _sum_of(self, pieces: list[Reports], pattern: str, until_seconds: float) -> Reports:
        # A message offers the pattern even for one file, since a run with more workers has more files.
        is_chosen = self._log_file and len(pieces) == 1
        log = summed(pieces, pieces[0].file if is_chosen else pattern, until_seconds)
        doubt = "the steps and the speed are those of the evaluations, not of the training"
        if log.is_evaluation and self._log_file:
            log.warnings.append(f"in {log.file}, {doubt}")
        elif log.is_evaluation:
            log.question = f"{doubt}: log the training too, or give this file to --log-file"
        return log

    def read(self, steps_tag: str, until_seconds: float, was_stopped: bool, seconds_tag: str = "") -> list[Reports]:
        """Reads the logs, and joins files whose names differ only in digits. Raises ValueError if all overlap."""
        self.search(math.inf)
        self.measure()
        logs: dict[tuple[str, bool], list[Reports]] = defaultdict(list)
        monitors: dict[tuple[str, bool], list[Reports]] = defaultdict(list)
        # The coarse clock can date a file before the launch, and rows at such times would miss the curve.
        earliest = min(_CLOCK_TICK_SECONDS, until_seconds)
        for path, file in self.names().items():
            measured = self._lengths[path]
            if not measured or not path.is_file():
                continue
            lengths = [Length(lines, max(earliest, seconds)) for lines, seconds in measured]
            lines = text_of(path).split("\n")
            if was_stopped:
                lines.pop()  # An unfinished line may end within a number.
            table = read_table(lines, steps_tag)
            is_evaluation = is_evaluation_file(path, self._root)
            if table.is_monitor:
                piece = episodes_of(table, lines[0], lengths, self._started_at)
                check_one_writer(table, lines, piece)
                is_named = matches_whole(path, self._root, self._log_file)
                pattern = self._log_file if is_named else re.sub(r"\d+", "[0-9]*", file)
                monitors[pattern.replace(f"{self._root}/", self._prefix), is_evaluation].append(piece)
            elif table.rows or table.unread:
                piece = reports_of(table, lengths, file, seconds_tag, until_seconds)
                logs[re.sub(r"\d+", "", path.name), is_evaluation].append(piece)
            else:
                continue
            piece.file = file
            piece.is_evaluation = is_evaluation
            piece.repeated_columns = table.repeated_columns
            for line in table.unread:
                piece.note_unread(line)
        found = [self._sum_of(pieces, pattern, until_seconds) for (pattern, _), pieces in monitors.items()]
        errors = []
        overlapping = []
        for pieces in logs.values():
            try:
                found.append(joined(pieces, "progress files", ["steps"]))
            except ValueError as error:
                errors.append(error)
                overlapping += [piece for piece in pieces if piece.return_tag("")]
        if errors and not any(len(log.counts) > 1 for log in found):
            raise errors[0]
        return found + overlapping
