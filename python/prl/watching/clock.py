"""Charges every moment of the script's main thread to exactly one phase, so the phases add up to the wall time.

A call of a network starts inference, which lasts until the next step. If an optimiser steps first, it was learning.
"""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Callable
from typing import Any

PHASES = ("steps", "resets", "rendering", "vector", "waiting", "inference", "learning", "logging", "rest")
STEPS, RESETS, RENDERING, VECTOR, WAITING, INFERENCE, LEARNING, LOGGING, REST = range(len(PHASES))
# Further sums of seconds, which are not phases. The first three cover only a sample of the steps.
SUMS = ("sampled", "computing", "blocked", "waiting_for_resets", "in_workers")
SAMPLED, COMPUTING, BLOCKED, WAITING_FOR_RESETS, IN_WORKERS = range(len(PHASES), len(PHASES) + len(SUMS))
ACCOUNTS = PHASES + SUMS
_MOST_EVENTS = 200_000


class Clock:
    def __init__(self) -> None:
        self.start(False)

    def start(self, trace: bool) -> None:
        self.thread = threading.get_ident()
        self.now: Callable[[], float] = time.monotonic
        self.phase, self.since = REST, self.now()
        self.seconds: Any = [0.0] * len(ACCOUNTS)  # the accounts of the line that stepped an environment last
        self.events: list[tuple[int, float, float]] = []
        self.events_left = _MOST_EVENTS * trace
        self.learned = False  # whether there was an update since the last step
        self._after_update = (0.0, 0.0)
        self.samples: list[list[Any]] = []  # the LineSampler's samples: time, phase, seconds and stack
        self.timer_since = 0.0  # 0 while that sampler's timer is off
        self.new_episode = False  # whether there was a reset since the last step
        self._updated = 0.0

    def __reduce__(self) -> str:
        # A class of the script reaches workers by value, with its hooked methods. They must find the worker's clock.
        return "CLOCK"

    def switch(self, phase: int) -> int:
        """Begins a phase and returns the one that ends."""
        now, ended = self.now(), self.phase
        self.seconds[ended] += now - self.since
        if self.events_left:
            self.events_left -= 1
            self.events.append((ended, self.since, now))
        self.phase, self.since = phase, now
        return ended

    def end_update(self) -> None:
        """Charges the time up to an optimiser's step to learning, in a script without a known learning function."""
        seconds, self.phase = self.seconds, LEARNING
        begin = self._updated if self.learned else self.since
        self.switch(REST)
        self._updated = self.since
        for sample in reversed(self.samples):
            if sample[0] < begin:
                break
            sample[1] = LEARNING
        if self.learned:
            for phase, before in zip((INFERENCE, REST), self._after_update, strict=True):
                seconds[LEARNING] += seconds[phase] - before
                seconds[phase] = before
        self.learned, self._after_update = True, (seconds[INFERENCE], seconds[REST])


CLOCK = Clock()


def undisturbed(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    """Calls `function` with the sampler's timer paused, since a signal would cut short a sleep in C code."""
    if not CLOCK.timer_since:
        return function(*arguments, **keywords)
    timer = signal.setitimer(signal.ITIMER_REAL, 0)
    elapsed = time.monotonic() - CLOCK.timer_since
    try:
        return function(*arguments, **keywords)
    finally:
        if CLOCK.timer_since:
            CLOCK.timer_since = time.monotonic() - elapsed
            signal.setitimer(signal.ITIMER_REAL, timer[0] or timer[1], timer[1])


def timed(phase: int) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    """Wraps a function whose time is that phase's. Inside an environment, only rendering is told apart."""

    def wrap(original: Callable[..., Any]) -> Callable[..., Any]:
        def call(*arguments: Any, **keywords: Any) -> Any:
            inside = CLOCK.phase <= RENDERING and phase != RENDERING
            if inside or threading.get_ident() != CLOCK.thread:
                return original(*arguments, **keywords)
            before = CLOCK.switch(phase)
            try:
                if phase <= RENDERING:
                    CLOCK.new_episode |= phase == RESETS
                    return undisturbed(original, *arguments, **keywords)
                return original(*arguments, **keywords)
            finally:
                CLOCK.switch(REST if before == INFERENCE and phase != RENDERING else before)
                CLOCK.learned = CLOCK.learned or phase == LEARNING

        # The name shows the phase in a sampled stack.
        fields = [field for field in ("co_name", "co_qualname") if hasattr(call.__code__, field)]
        names: dict[str, Any] = dict.fromkeys(fields, f"timed_{PHASES[phase]}")
        call.__code__ = call.__code__.replace(**names)
        return call

    return wrap
