"""Hooks for environments and vector environments. Of nested calls, as through wrappers, the outermost is timed."""

from __future__ import annotations

import functools
import inspect
import re
import resource
import sys
import time
from threading import get_ident, local
from typing import Any

from prl.watching import counters
from prl.watching.clock import (
    BLOCKED,
    CLOCK,
    COMPUTING,
    RENDERING,
    RESETS,
    REST,
    SAMPLED,
    STEPS,
    VECTOR,
    timed,
    undisturbed,
)
from prl.watching.journal import JOURNAL
from prl.watching.patching import Function, replace
from prl.watching.places import evaluators

_SAMPLE_EVERY_SECONDS = 0.01
_next_sample = [0.0]
_of_thread = local()
_ACTION = re.compile(r"a|u|act|move|(\w+_)?action(_\w+)?")
_NO_SINGLE_ENVIRONMENT = re.compile(r"Vec|Parallel|Batch|Envs|Agent$|Noise")


def _in_other_thread(count: int, original: Function, /, *arguments: Any, **keywords: Any) -> Any:
    """Counts steps in another thread without timing them, since the clock belongs to the main thread."""
    if getattr(_of_thread, "stepping", False):
        return original(*arguments, **keywords)
    if count:
        row = counters.stepping_row()
        row[counters.AS_MEMBER if CLOCK.phase == VECTOR else counters.TAKEN] += count
        row[counters.LAST] = time.monotonic()
        if evaluators(sys._getframe()):
            row[counters.EVALUATED] += count
    _of_thread.stepping = True
    try:
        return original(*arguments, **keywords)
    finally:
        _of_thread.stepping = False


def _reset(original: Function) -> Function:
    timed_reset = timed(RESETS)(original)

    def reset(*arguments: Any, **keywords: Any) -> Any:
        if get_ident() != CLOCK.thread:
            # Steps that a wrapper takes during a reset are not the script's.
            return _in_other_thread(0, timed_reset, *arguments, **keywords)
        return timed_reset(*arguments, **keywords)

    return reset


def _sampled(original: Function, *arguments: Any, **keywords: Any) -> Any:
    """Times a step's CPU use. Time off the CPU counts as blocked only if the step gave the CPU up itself."""
    sleeps = resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw
    begin, computed = time.monotonic(), time.thread_time()
    result = undisturbed(original, *arguments, **keywords)
    computed, end = time.thread_time() - computed, time.monotonic()
    CLOCK.seconds[SAMPLED] += end - begin
    CLOCK.seconds[COMPUTING] += computed
    if resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw > sleeps:
        CLOCK.seconds[BLOCKED] += max(0.0, end - begin - computed)
    else:
        # Steps that block all come through here, where no signal reaches them.
        _next_sample[0] = begin + _SAMPLE_EVERY_SECONDS
    return result


def _step(original: Function) -> Function:
    def any_step(self: Any, *arguments: Any, **keywords: Any) -> Any:
        if get_ident() != CLOCK.thread:
            return _in_other_thread(1, original, self, *arguments, **keywords)
        if CLOCK.phase <= RENDERING:
            return original(self, *arguments, **keywords)
        member = CLOCK.switch(STEPS) == VECTOR
        if not member:
            JOURNAL.begin_step(sys._getframe(1), self, False)
        try:
            call = functools.partial(_sampled, original) if CLOCK.since > _next_sample[0] else original
            return call(self, *arguments, **keywords)
        finally:
            CLOCK.switch(VECTOR if member else REST)

    # This is any_step() for the usual signature, which Python calls several times faster.
    def step(self: Any, action: Any) -> Any:
        if get_ident() != CLOCK.thread:
            return _in_other_thread(1, original, self, action)
        if CLOCK.phase <= RENDERING:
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
    def vector_step(self: Any, *arguments: Any, **keywords: Any) -> Any:
        if get_ident() != CLOCK.thread:
            return _in_other_thread(self.num_envs, original, self, *arguments, **keywords)
        if CLOCK.phase <= VECTOR:
            return original(self, *arguments, **keywords)
        CLOCK.switch(VECTOR)
        stepper, begin = JOURNAL.begin_step(sys._getframe(1), self, True), CLOCK.since
        try:
            # Members keep signals away themselves, and only where that is worth its cost.
            if stepper.seconds[STEPS]:
                return original(self, *arguments, **keywords)
            return undisturbed(original, self, *arguments, **keywords)
        finally:
            CLOCK.switch(REST)
            if stepper.workers:
                stepper.workers.divide(stepper.seconds, CLOCK.since - begin)

    return vector_step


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
    counters.announce(counters.HOOKED)
    # Before Gymnasium 1, a vector environment is an Env too.
    if all(base.__name__ != "VectorEnv" for base in kind.__mro__):
        # These two classes run inside every step of an environment of gymnasium.make, and are never the outermost.
        if not (kind.__module__.startswith("gymnasium.") and kind.__name__ in ("Wrapper", "PassiveEnvChecker")):
            replace(kind, "step", _step)
        replace(kind, "reset", _reset)
        replace(kind, "render", timed(RENDERING))


def hook_if_environment(kind: type) -> None:
    """Hooks a user's class if it has reset() and a step() of one action, which agents and vectors do not."""
    step = inspect.getattr_static(kind, "step", None)
    if not inspect.isfunction(step) or hasattr(step, "prl_hook") or not hasattr(kind, "reset"):
        return
    if hasattr(kind, "step_async") or _NO_SINGLE_ENVIRONMENT.search(kind.__name__):
        return
    required = step.__code__.co_varnames[1 : step.__code__.co_argcount - len(step.__defaults__ or ())]
    if len(required) == 1 and _ACTION.fullmatch(required[0]):
        hook_environment(kind)
