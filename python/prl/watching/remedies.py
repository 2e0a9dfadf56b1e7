"""Makes the changes that a race tries, and lets the script run in the turns of the measuring engine."""

from __future__ import annotations

import inspect
import os
import signal
import time
from importlib import import_module
from typing import Any

from prl.watching.journal import JOURNAL
from prl.watching.patching import Function, on_import, replace, replace_on_import, with_keywords
from prl.watching.places import users_place
from prl.watching.setting import setting

# For each module: its vector class in one process, the one with subprocesses, and the keyword that selects fork.
VECTORS = {
    "stable_baselines3.common.vec_env": ("DummyVecEnv", "SubprocVecEnv", "start_method"),
    "gymnasium.vector": ("SyncVectorEnv", "AsyncVectorEnv", "context"),
}


def _hook_vector_class(kind: Any, module: str, subprocesses: bool) -> None:
    def note_place(original: Function) -> Function:
        def initialise(self: Any, env_fns: Any, *arguments: Any, **keywords: Any) -> None:
            self.prl_made_at = users_place()
            factor = setting().factor if self.prl_made_at == setting().vector_at else 1
            original(self, list(env_fns) * factor, *arguments, **keywords)
            if setting().transitions and self.prl_made_at == setting().vector_at:
                record = import_module("prl.watching.transitions").record_and_end
                record(self, setting().transitions, setting().transitions_seconds)

        return initialise

    def new(asked: Any, env_fns: Any = None, *arguments: Any, **keywords: Any) -> Any:
        if asked is not kind or env_fns is None or users_place() != setting().vector_at:
            return object.__new__(asked)
        other = getattr(import_module(module), VECTORS[module][not subprocesses])
        keywords.update(zip(list(inspect.signature(kind.__init__).parameters)[2:], arguments, strict=False))
        kept = {name: value for name, value in keywords.items() if name in inspect.signature(other).parameters}
        return other(env_fns, **kept, **({} if subprocesses else {VECTORS[module][2]: "fork"}))

    replace(kind, "__init__", note_place)
    if setting().vector_at and setting().subprocesses != subprocesses:
        kind.__new__ = staticmethod(new)


def _set_threads(original: Function) -> Function:
    def set_threads(count: int) -> None:
        JOURNAL.facts["threads_set_at"] = users_place()
        original(setting().threads or count)

    if setting().threads:
        original(setting().threads)
    return set_threads


class _Turns:
    """Runs the script in turns. Each job is a number of training steps, answered with the steps and seconds taken."""

    def __init__(self) -> None:
        self._turns = import_module("prl.measuring.turns")
        self._jobs = self._turns.jobs()
        self._begin, self._first, self._wanted = 0.0, 0, 0

    def __call__(self, iteration_ended: bool) -> None:
        own = setting()
        if own.whole_iterations and not iteration_ended and (self._wanted or own.warm_up):
            return
        steps = sum(one.steps for one in JOURNAL.steppers.values() if one.place in own.counted)
        if steps - self._first < self._wanted:
            return
        if self._wanted:
            self._turns.answer({"steps": steps - self._first, "seconds": time.monotonic() - self._begin})
        if not (wanted := next(self._jobs, 0)):
            os.killpg(0, signal.SIGKILL)
        self._begin, self._first, self._wanted = time.monotonic(), steps, wanted


def install() -> None:
    for module, (*names, _) in VECTORS.items():
        for name in names:
            subprocesses = name == names[1]
            on_import(f"{module}:{name}", lambda kind, m=module, s=subprocesses: _hook_vector_class(kind, m, s))
    replace_on_import("torch", "set_num_threads", _set_threads)
    if setting().device == "cuda":
        replace_on_import("stable_baselines3.common.base_class:BaseAlgorithm", "__init__", with_keywords(device="cuda"))
    if setting().counted:
        JOURNAL.before_step = _Turns()
