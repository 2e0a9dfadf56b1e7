"""What is being done and how long it will take: one changing line on a terminal, one line a run elsewhere."""

from __future__ import annotations

import shutil
import sys
import time
from statistics import median
from typing import TextIO

from prl.interleave import clock

_REDRAW_SECONDS = 0.5
# One kind of run may be badly guessed, so it takes several to tell the machine's speed.
_KINDS_FOR_A_PACE = 3


def warn(text: str) -> None:
    sys.stdout.flush()
    print(f"reproduce: warning: {text}", file=sys.stderr)


class Progress:
    """`estimates`: guessed seconds of every run that is to be done, by kind of run, each as {key: seconds}."""

    def __init__(self, estimates: dict[str, tuple[str, float]], stream: TextIO | None = None):
        self._stream = stream or sys.stdout
        self._terminal = self._stream.isatty()
        self._left = dict(estimates)
        self._total = len(estimates)
        self._done = 0
        self._started = time.monotonic()
        self._taken: dict[str, list[float]] = {}  # by kind: seconds guessed, seconds taken
        self._drawn = 0.0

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
        self._clear()
        print(text, file=self._stream, flush=True)

    def running(self, titles: list[str]) -> None:
        """Redraws the changing line. Nothing happens where the output is no terminal."""
        now = time.monotonic()
        if not self._terminal or now - self._drawn < _REDRAW_SECONDS:
            return
        self._drawn = now
        line = f"{self._counts()}  {' | '.join(titles)}"
        self._stream.write("\r\x1b[K" + line[: shutil.get_terminal_size().columns - 1])
        self._stream.flush()

    def finished(self, key: str, title: str, seconds: float, share: float = 1.0, note: str = "") -> None:
        """`share`: the part of the machine the run had (1 / slots)."""
        kind, guess = self._left.pop(key)
        taken = self._taken.setdefault(kind, [0.0, 0.0])
        taken[0] += guess
        taken[1] += seconds * share
        self._done += 1
        if note:
            self.say(f"{self._counts()}  {title}: {note}")
        elif not self._terminal:
            self.say(f"{self._counts()}  {title}: {seconds:.1f} s")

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

    def _counts(self) -> str:
        elapsed = clock(time.monotonic() - self._started)
        width = len(str(self._total))
        return f"[{self._done:{width}}/{self._total}] {elapsed} elapsed, {clock(self.seconds_left())} left"

    def _clear(self) -> None:
        if self._terminal:
            self._stream.write("\r\x1b[K")

    def close(self) -> None:
        self._clear()
        self._stream.flush()
