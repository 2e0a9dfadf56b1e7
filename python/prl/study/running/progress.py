"""What is being done and how long it will take: changing lines on a terminal, and a log elsewhere."""

from __future__ import annotations

import sys
import time
from collections.abc import Sequence
from statistics import median
from typing import TextIO

from rich.console import Console
from rich.live import Live
from rich.text import Text

from prl.interleave import clock

_REDRAW_SECONDS = 0.5
# Stages are interleaved and end together, so a log by stages also says this often how far they are.
_LOG_SECONDS = 60.0
# One kind of run may be badly guessed, so it takes several to tell the machine's speed.
_KINDS_FOR_A_PACE = 3


class Progress:
    """`estimates`: guessed seconds of every run that is to be done, by kind of run, each as {key: seconds}.

    With `by_stage`, a log gets a line for each kind of run, and not for each run.
    """

    def __init__(self, estimates: dict[str, tuple[str, float]], stream: TextIO | None = None, by_stage: bool = False):
        self._by_stage = by_stage
        self._stream = stream or sys.stdout
        self._terminal = self._stream.isatty()
        console = Console(file=self._stream)
        # A thread that redraws by itself would disturb the timings.
        self._live = Live(console=console, auto_refresh=False, transient=True, redirect_stdout=False, redirect_stderr=False)
        self._left = dict(estimates)
        self._total = len(estimates)
        self._done = 0
        self._started = time.monotonic()
        self._taken: dict[str, list[float]] = {}  # by kind: seconds guessed, seconds taken
        self._drawn = 0.0
        self._said = self._started

    def seconds_left(self, keys: set[str] | None = None) -> float:
        """Guesses of what is to be done, or of `keys`, each kind corrected by what its finished runs took.

        A kind without a finished run gets the median correction of the others.
        """
        paces = {kind: taken / guessed for kind, (guessed, taken) in self._taken.items() if guessed > 0}
        usual = median(paces.values()) if len(paces) >= _KINDS_FOR_A_PACE else 1.0
        left = (left for key, left in self._left.items() if keys is None or key in keys)
        return sum(guess * paces.get(kind, usual) for kind, guess in left)

    def say(self, text: str) -> None:
        """A line that stays."""
        self.close()
        self._said = time.monotonic()
        print(text, file=self._stream, flush=True)

    def running(self, titles: list[str], rows: Sequence[str] = (), spent: float = 0.0) -> None:
        """Redraws a terminal's changing line and the `rows` below it. Unfinished runs have `spent` so many seconds."""
        now = time.monotonic()
        if not self._terminal or now - self._drawn < _REDRAW_SECONDS:
            return
        self._drawn = now
        lines = [f"{self._counts(spent)}  {' | '.join(titles)}", *rows]
        # Lines that scroll out of the terminal could not be erased.
        lines = lines[: max(1, self._live.console.height - 1)]
        self._live.start()
        self._live.update(Text("\n".join(lines), no_wrap=True, overflow="ellipsis"), refresh=True)

    def finished(self, key: str, title: str, seconds: float, share: float = 1.0, note: str = "") -> None:
        """`share`: the part of the machine the run had (1 / slots)."""
        kind, guess = self._left.pop(key)
        taken = self._taken.setdefault(kind, [0.0, 0.0])
        taken[0] += guess
        taken[1] += seconds * share
        self._done += 1
        if note:
            self.say(f"{self._counts()}  {title}: {note}")
        elif self._terminal:
            return
        elif not self._by_stage:
            self.say(f"{self._counts()}  {title}: {seconds:.1f} s")
        elif all(other != kind for other, _ in self._left.values()):
            self.say(f"{self._counts()}  {kind}: done")
        elif time.monotonic() - self._said >= _LOG_SECONDS:
            self.say(f"{self._counts()}  {kind}")

    def dropped(self, key: str) -> None:
        """A run that will not be done."""
        self._total -= self._left.pop(key, None) is not None

    def added(self, key: str, guess: float, budget: str) -> None:
        """A run for an open question, whose seconds come out of the entry `budget`."""
        kind, left = self._left.get(budget, (budget, 0.0))
        if budget in self._left:
            self._left[budget] = kind, max(0.0, left - guess)
        self._total += key not in self._left
        self._left[key] = kind, guess

    def _counts(self, spent: float = 0.0) -> str:
        elapsed = clock(time.monotonic() - self._started)
        width = len(str(self._total))
        return f"[{self._done:{width}}/{self._total}] {elapsed} elapsed, {clock(self.seconds_left() - spent)} left"

    def close(self) -> None:
        """Erases the changing lines, until they are drawn again."""
        self._live.stop()
