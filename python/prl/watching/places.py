"""Lines of the user's own code: where something was made, and in which phase a line runs."""

from __future__ import annotations

import functools
import os
import re
import signal
import sys
import time
from collections import Counter
from types import FrameType

from prl.watching.clock import CLOCK, INFERENCE, REST

_NOT_THE_USERS = (os.path.dirname(os.__file__), os.path.dirname(os.path.dirname(__file__)), "<")
_SAMPLE_SECONDS = 0.0097  # an odd period, so that it does not lock onto loops that take a round time
_EVALUATION = re.compile(r"(?:^|_)(?:eval|evaluat[a-z]+|test|testing|validat[a-z]+)(?![a-z])")


def place_of(frame: FrameType) -> str:
    return f"{os.path.abspath(frame.f_code.co_filename)}:{frame.f_lineno}"


def is_users(file: str) -> bool:
    return not (file.startswith(_NOT_THE_USERS) or "-packages/" in file)


def users_place(frame: FrameType | None = None) -> str:
    """The file and line of the innermost frame outside installed packages, or in the package that Python runs."""
    main = (getattr(sys.modules["__main__"], "__package__", None) or "__main__").partition(".")[0]
    frame = frame or sys._getframe(1)
    while frame is not None:
        file, package = frame.f_code.co_filename, str(frame.f_globals.get("__name__")).partition(".")[0]
        if package == main or is_users(file):
            return place_of(frame)
        frame = frame.f_back
    return ""


@functools.cache
def _names_evaluation(function: str) -> bool:
    return bool(_EVALUATION.search(function)) and "train" not in function.split("_")


def evaluators(frame: FrameType | None) -> tuple[str, ...]:
    """The functions on the stack whose names say that they evaluate."""
    names = []
    while frame is not None:
        if _names_evaluation(frame.f_code.co_name) and frame.f_code.co_name not in names:
            names.append(frame.f_code.co_name)
        frame = frame.f_back
    return tuple(names)


class LineSampler:
    """Samples the main thread's stack outside the environments, together with the phase, which py-spy cannot see."""

    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()  # microseconds in the phase 'rest', by line

    def start(self) -> None:
        handler = signal.getsignal(signal.SIGALRM)
        inherited = isinstance(getattr(handler, "__self__", None), LineSampler)
        if (handler is signal.SIG_DFL or inherited) and not any(signal.getitimer(signal.ITIMER_REAL)):
            signal.signal(signal.SIGALRM, self._sample)
            # Python does not repeat an interrupted connect(), which leaves a Unix socket unconnected.
            signal.siginterrupt(signal.SIGALRM, False)
            CLOCK.timer_since = time.monotonic()
            signal.setitimer(signal.ITIMER_REAL, _SAMPLE_SECONDS, _SAMPLE_SECONDS)

    def stop(self) -> None:
        if CLOCK.timer_since:
            CLOCK.timer_since = 0.0
            signal.setitimer(signal.ITIMER_REAL, 0)

    def _sample(self, _: int, frame: FrameType | None) -> None:
        if not CLOCK.timer_since:
            return
        # One long call into C takes many ticks of the timer, and this handler runs once for them all.
        now = time.monotonic()
        seconds = max(1e-6, now - CLOCK.timer_since)
        CLOCK.timer_since = now
        if CLOCK.phase == REST:
            self.counts[users_place(frame)] += round(1e6 * seconds)
        if CLOCK.phase >= INFERENCE:
            stack = []
            while frame is not None:
                stack.append((frame.f_code.co_filename, frame.f_lineno or 0, frame.f_code.co_name))
                frame = frame.f_back
            CLOCK.samples.append([now, CLOCK.phase, seconds, stack[::-1]])
