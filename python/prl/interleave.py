"""Launches rows interleaved, A B C, C B A, A B C, ..., so that a drift of the machine hits all alike: pass k of one row
is a pair with pass k of any other."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from prl.core_distance import MOST_REPEATS, CoreDistance
from prl.launcher import BenchmarkError, run_for_document

_TIMEOUT_SECONDS = 900.0
_Launched = TypeVar("_Launched")
Sample = dict[str, Any]


@dataclass(frozen=True)
class Row:
    """`command` writes a JSON document to OUTPUT; `keep` is what of it becomes the launch's sample."""

    name: str
    command: Sequence[str]
    keep: Callable[[dict[str, Any]], Sample]

    def launch(self) -> Sample:
        """Raises BenchmarkError."""
        document = run_for_document(self.name, self.command, _TIMEOUT_SECONDS)
        try:
            return self.keep(document)
        except (KeyError, ValueError) as error:
            raise BenchmarkError(
                f"{self.name}: the program wrote another document than expected ({error!r})"
            ) from error


def clock(seconds: float) -> str:
    minutes, rest = divmod(max(0, round(seconds)), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"


def order_of_pass(rows: Sequence[_Launched], index: int) -> list[_Launched]:
    return list(rows) if index % 2 == 0 else list(reversed(rows))


def launch_with_cores_in_place(row: Row, cores: CoreDistance) -> Sample:
    """Again, at most twice, where the cores were displaced before or after (python/prl/core_distance.py), whatever the
    figure. Raises BenchmarkError."""
    repeats = 0
    while True:
        before = cores.settle()
        sample = row.launch()
        after = cores.look()
        if repeats == MOST_REPEATS or not (cores.displaced(before) or cores.displaced(after)):
            return {**sample, "cores": cores.document(before, after, repeats)}
        repeats += 1


def interleaved_passes(
    title: str,
    rows_of: Callable[[int], Sequence[Row]],
    passes: int,
    cores: CoreDistance,
    may_fail: Callable[[str], bool] = lambda _: False,
) -> Iterator[tuple[dict[str, list[Sample]], dict[str, str]]]:
    """After each pass, the samples so far and why rows failed, both by name.

    A row that may fail is left out once it has; any other raises BenchmarkError. Every pass has the same names.
    """
    samples: dict[str, list[Sample]] = {row.name: [] for row in rows_of(0)}
    failures: dict[str, str] = {}
    started = time.monotonic()
    for index in range(passes):
        for row in order_of_pass([row for row in rows_of(index) if row.name not in failures], index):
            try:
                samples[row.name].append(launch_with_cores_in_place(row, cores))
            except BenchmarkError as error:
                if not may_fail(row.name):
                    raise
                failures[row.name] = str(error).removeprefix(f"{row.name}: ")
        taken = time.monotonic() - started
        left = taken / (index + 1) * (passes - index - 1)
        print(f"{title}: pass {index + 1} of {passes}; {clock(taken)} gone, about {clock(left)} left", flush=True)
        yield samples, failures


def launch_interleaved(title: str, rows: Sequence[Row], passes: int, cores: CoreDistance) -> dict[str, list[Sample]]:
    """One sample a row and pass. Raises BenchmarkError."""
    *_, (samples, _) = interleaved_passes(f"targets: {title}", lambda _: rows, passes, cores)
    return samples
