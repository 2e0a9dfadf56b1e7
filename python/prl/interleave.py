"""Programs that write a JSON document, as subjects of the measuring engine (measuring/series.py)."""

from __future__ import annotations

import math
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from prl.core_distance import CoreDistance
from prl.launcher import OUTPUT, BenchmarkError, run_for_document
from prl.measuring import control, load_guard
from prl.measuring.busy_threads import threads_of_options
from prl.measuring.load_guard import SecondsLeft
from prl.measuring.series import Question, Series, spread
from prl.measuring.warm import TURNS_OF_A_LAUNCH, WarmProgram
from prl.options import typed

_TIMEOUT_SECONDS = 900.0
Sample = dict[str, Any]


@dataclass(frozen=True)
class Row:
    """A program to time. `command` writes a JSON document to OUTPUT, and `keep` extracts the sample from it.

    A `warm` row is a peer that takes --rounds (benchmarks/peers/command_line.py). Its first sample is a whole launch,
    and each later one a round of a program that is kept alive.
    """

    name: str
    command: Sequence[str]
    keep: Callable[[dict[str, Any]], Sample]
    warm: bool = False
    awaits_children: bool = True  # see LoadWatch.usage()

    def launch(self) -> Sample:
        """Runs the command once and returns its sample. Raises BenchmarkError."""
        document = run_for_document(self.name, self.command, _TIMEOUT_SECONDS)
        try:
            return self.keep(document)
        except (KeyError, ValueError) as error:
            raise BenchmarkError(f"{self.name}: the program wrote an unexpected document ({error!r})") from error


def clock(seconds: float) -> str:
    minutes, rest = divmod(max(0, round(seconds)), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"


def control_rows(prl: Path) -> list[Row]:
    command = [str(prl), "train", *control.OPTIONS.split(), "--progress", "none", "--record", OUTPUT]
    return [Row(name, command, lambda record: {"rate": record["steps_per_second"]}) for name in control.NAMES]


def _undisturbed(row: Row, take: Callable[[], Sample], cores: CoreDistance, seconds_left: SecondsLeft) -> Sample:
    """A sample with the placement of the cores. If no repeat helps, its `disturbed_by` names the busy programs."""
    before = cores.look()
    threads = threads_of_options(typed(row.command))
    timing = load_guard.GUARD.until_quiet(take, threads, seconds_left, row.awaits_children)
    return {**timing.result, "cores": cores.document(before, cores.look(), 0), "disturbed_by": timing.disturbed_by}


def interleaved_passes(
    title: str,
    rows_of: Callable[[int], Sequence[Row]],
    passes: int,
    cores: CoreDistance,
    may_fail: Callable[[str], bool] = lambda _: False,
    questions: Sequence[Question[str, Sample]] = (),
    budget_seconds: float = 0.0,
    seconds_to_wait: SecondsLeft = lambda: math.inf,
) -> Iterator[tuple[dict[str, list[Sample]], dict[str, str]]]:
    """Runs passes over the rows, and after each yields the samples so far and why rows failed, both by name.

    A row that may fail is left out once it has; any other raises BenchmarkError. Every pass has the same names. The
    control's rows, where there are some, are in every pass.
    """
    failures: dict[str, str] = {}
    stack, started = ExitStack(), time.monotonic()
    programs: dict[str, WarmProgram] = defaultdict(lambda: stack.enter_context(WarmProgram()))

    def warm_round(row: Row) -> Sample:
        command = [*(word.replace(OUTPUT, "/dev/null") for word in row.command), "--rounds", str(TURNS_OF_A_LAUNCH + 1)]
        seconds = programs[row.name].turn(command, None, _TIMEOUT_SECONDS)
        return {**series.by_pass[row.name][0], "round_seconds": [seconds]}

    def take(name: str, index: int) -> Sample | None:
        row = next(row for row in rows_of(index) if row.name == name)
        launch = (lambda: warm_round(row)) if row.warm and index else row.launch
        try:
            return _undisturbed(row, launch, cores, seconds_to_wait)
        except BenchmarkError as error:
            if name not in control.NAMES and not may_fail(name):
                raise
            failures[name] = str(error).removeprefix(f"{name}: ")
            return None

    def with_control(question: Question[str, Sample]) -> Question[str, Sample]:
        return lambda samples: [*names, *control.NAMES] if (names := question(samples)) else []

    least = {row.name: passes for row in rows_of(0)}
    series = Series(take, least, list(map(with_control, questions)), budget_seconds)
    with stack:
        for _ in spread(series):
            taken = time.monotonic() - started
            left = taken / series.passes * max(0, passes - series.passes)
            left += max(0.0, budget_seconds - series.further_seconds) * bool(series.questions)
            which = f"{series.passes} of {passes}" if series.passes <= passes else f"{series.passes}, of open rows"
            print(f"{title}: pass {which}; {clock(taken)} gone, about {clock(left)} left", flush=True)
            yield series.samples, failures


def launch_interleaved(title: str, rows: Sequence[Row], passes: int, cores: CoreDistance) -> dict[str, list[Sample]]:
    """Launches every row once in each pass, under any load. Returns the samples by name, or raises BenchmarkError."""
    *_, (samples, _) = interleaved_passes(title, lambda _: rows, passes, cores, seconds_to_wait=lambda: 0.0)
    return samples
