"""Hooks for environments and vector environments. Of nested calls, as through wrappers, the outermost is timed."""

from __future__ import annotations

import functools
import inspect
import resource
import sys
import time
from threading import get_ident
from typing import Any

from prl.watching.clock import BLOCKED, CLOCK, COMPUTING, RENDERING, RESETS, REST, SAMPLED, STEPS, VECTOR, timed
from prl.watching.journal import JOURNAL
from prl.watching.patching import Function, replace

_SAMPLE_EVERY_SECONDS = 0.01
_next_sample = [0.0]


def _sampled(original: Function, *arguments: Any, **keywords: Any) -> Any:
    """A step that has not had the CPU is blocked only if it gave the CPU up, and not if others took it."""
    sleeps = resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw
    begin, computed = time.monotonic(), time.thread_time()
    result = original(*arguments, **keywords)
    computed, end = time.thread_time() - computed, time.monotonic()
    CLOCK.seconds[SAMPLED] += end - begin
    CLOCK.seconds[COMPUTING] += computed
    if resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw > sleeps:
        CLOCK.seconds[BLOCKED] += max(0.0, end - begin - computed)
    _next_sample[0] = begin + _SAMPLE_EVERY_SECONDS
    return result


def _step(original: Function) -> Function:
    def any_step(self: Any, *arguments: Any, **keywords: Any) -> Any:
        if CLOCK.phase <= RENDERING or get_ident() != CLOCK.thread:
            return original(self, *arguments, **keywords)
        member = CLOCK.switch(STEPS) == VECTOR
        if not member:
            JOURNAL.begin_step(sys._getframe(1), self, False)
        try:
            call = functools.partial(_sampled, original) if CLOCK.since > _next_sample[0] else original
            return call(self, *arguments, **keywords)
        finally:
            CLOCK.switch(VECTOR if member else REST)

    # The same for the usual signature. Python calls it several times faster, and every wrapper has it.
    def step(self: Any, action: Any) -> Any:
        if CLOCK.phase <= RENDERING or get_ident() != CLOCK.thread:
            return original(self, action)
        member = CLOCK.switch(STEPS) == VECTOR
        if not member:
            JOURNAL.begin_step(sys._getframe(1), self, False)
        try:
            return _sampled(original, self, action) if CLOCK.since > _next_sample[0] else original(self, action)
        finally:
            CLOCK.switch(VECTOR if member else REST)

    code = getattr(original, "__code__", None)
    usual = code and not original.__defaults__ and inspect.getargs(code) == (["self", "action"], None, None)
    return step if usual else any_step


def _vector_step(original: Function) -> Function:
    def step(self: Any, *arguments: Any, **keywords: Any) -> Any:
        if CLOCK.phase <= VECTOR or get_ident() != CLOCK.thread:
            return original(self, *arguments, **keywords)
        CLOCK.switch(VECTOR)
        stepper, begin = JOURNAL.begin_step(sys._getframe(1), self, True), CLOCK.since
        try:
            return original(self, *arguments, **keywords)
        finally:
            CLOCK.switch(REST)
            if stepper.workers:
                stepper.workers.divide(stepper.seconds, CLOCK.since - begin)

    return step


def _vector_reset(original: Function) -> Function:
    timed_reset = timed(RESETS)(original)

    def reset(self: Any, *arguments: Any, **keywords: Any) -> Any:
        result = timed_reset(self, *arguments, **keywords)
        for stepper in JOURNAL.steppers.values():
            if stepper.workers and stepper.identity == id(self):
                stepper.workers.catch_up()
        return result

    return reset


def hook_vector(kind: Any) -> None:
    replace(kind, "step", _vector_step)
    replace(kind, "reset", _vector_reset)
    replace(kind, "render", timed(RENDERING))


def hook_environment(kind: Any) -> None:
    # Before Gymnasium 1, a vector environment is an Env too.
    if all(base.__name__ != "VectorEnv" for base in kind.__mro__):
        # These two run inside every step of an environment of gymnasium.make, and are never the outermost.
        if not (kind.__module__.startswith("gymnasium.") and kind.__name__ in ("Wrapper", "PassiveEnvChecker")):
            replace(kind, "step", _step)
        replace(kind, "reset", timed(RESETS))
        replace(kind, "render", timed(RENDERING))
