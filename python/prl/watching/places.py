"""Lines of the user's own code: where something was made, and where the time of no known phase goes."""

from __future__ import annotations

import os
import signal
import sys
from collections import Counter
from types import FrameType

from prl.watching.clock import CLOCK, REST

_NOT_THE_USERS = (os.path.dirname(os.__file__), os.path.dirname(os.path.dirname(__file__)), "<")
_SAMPLE_SECONDS = 0.0097  # out of step with loops that take a round time


def place_of(frame: FrameType) -> str:
    return f"{os.path.abspath(frame.f_code.co_filename)}:{frame.f_lineno}"


def users_place(frame: FrameType | None = None) -> str:
    """Of the innermost frame outside installed packages, or in the package that Python was asked to run."""
    main = (getattr(sys.modules["__main__"], "__package__", None) or "__main__").partition(".")[0]
    frame = frame or sys._getframe(1)
    while frame is not None:
        file, package = frame.f_code.co_filename, str(frame.f_globals.get("__name__")).partition(".")[0]
        if package == main or not (file.startswith(_NOT_THE_USERS) or "-packages/" in file):
            return place_of(frame)
        frame = frame.f_back
    return ""


class LineSampler:
    """A timer's signal could cut a simulator's sleep short, so it is started only where much time is unexplained."""

    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()

    def start(self) -> None:
        if signal.getsignal(signal.SIGALRM) is signal.SIG_DFL:
            signal.signal(signal.SIGALRM, self._sample)
            signal.setitimer(signal.ITIMER_REAL, _SAMPLE_SECONDS)

    def stop(self) -> None:
        if signal.getsignal(signal.SIGALRM) == self._sample:
            signal.signal(signal.SIGALRM, signal.SIG_IGN)

    def _sample(self, _: int, frame: FrameType | None) -> None:
        if CLOCK.phase == REST:
            self.counts[users_place(frame)] += 1
        signal.setitimer(signal.ITIMER_REAL, _SAMPLE_SECONDS)
