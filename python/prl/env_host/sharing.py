"""Asks for --instances-per-process if instances change the state of their module.

A shared iterator, generator, counter or list has two meanings: instances may be meant to take turns with it, or each to
have its own. What changes only once, or only gains entries, is a cache or a lazy loader, and has one meaning,
unless it makes a second instance play other episodes than the first.

So loggers, flags and variables with `cache` in their name raise no question by themselves. A growing list is a cache if
playing the same episodes again adds nothing to it. An installed package's variables count only if they change its
episodes. Compiled code counts if it plays equal episodes under different seeds, but others in a shared process.

Doubtful cases are decided by a few steps in a fork, which ends before Python code can write a file, start a program or
open a connection. That decides nothing if the constructor draws random numbers or keeps a connection open. Giving the
option omits all of this.
"""

from __future__ import annotations

import builtins
import contextlib
import io
import os
import pickle
import signal
import sys
import time
from collections.abc import Callable
from typing import Any

import numpy as np

from prl.env_host import footprint, forking
from prl.env_host.errors import ContractError
from prl.env_host.module_state import Change, ModuleState
from prl.env_host.own_code import is_users
from prl.env_host.random_player import RandomPlayer, values_of
from prl.env_host.warn import Kind, warn

_QUESTION = (
    "give --instances-per-process 1 if each instance is to have a copy of its own, or --instances-per-process N, with "
    "N as large as --envs, if the instances of a worker are to share one"
)
# A run that has got further than this is not thrown away for a question.
_SECONDS_TO_ASK = 60.0
_LOOKS_OF_LAZY_LOADERS = 2  # after the first reset and the first step
_TRIAL_STEPS = 12
_TRIAL_EPISODE = 2  # that makes seven resets, which few cycles of levels divide
_REPEATS = 4  # of a trial whose result may be chance
_TRIAL_SECONDS = 3.0  # beside the time of its constructors
_PATIENT_SECONDS = 20.0  # the same for a trial without which the run is stopped
_STEPS_FOR_LISTS = (_TRIAL_STEPS, 2000)  # the longer play is for a list that grows only late in an episode
# The audit events with which a trial would act on the world outside.
_ACTS = (
    *("socket.", "subprocess.", "sqlite3.", "shutil.", "os.exec", "os.fork", "os.kill", "os.mkdir", "os.posix_spawn"),
    *("os.remove", "os.rename", "os.rmdir", "os.system", "os.truncate"),
)


class Question(ContractError):
    def __init__(self, finding: str) -> None:
        super().__init__(f"{finding}: {_QUESTION}")


def _end_before_acting(event: str, arguments: tuple[Any, ...]) -> None:
    writes = event == "open" and arguments[2] & (os.O_ACCMODE | os.O_CREAT) and arguments[0] != os.devnull
    if writes or event.startswith(_ACTS):
        os._exit(1)


def _open_nowhere(original: Any, file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> Any:
    return original(os.devnull if "w" in mode or "a" in mode else file, mode, *arguments, **keywords)


def _in_trial(function: Callable[[], Any], seconds: float) -> Any:
    """The function's result in a fork that prints and writes nothing. None if it fails, or tries to do more."""
    reader, writer = os.pipe()
    child_signal = signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    process = forking.fork()
    if process == 0:
        try:
            signal.signal(signal.SIGALRM, signal.SIG_DFL)
            signal.setitimer(signal.ITIMER_REAL, seconds)
            nowhere = os.open(os.devnull, os.O_RDWR)
            for descriptor in footprint.descriptors().keys() - {writer}:
                os.dup2(nowhere, descriptor)
            # Plays are compared, so the system must give each the same seeds.
            vars(np.random.bit_generator)["randbits"] = lambda _bits: 1
            sys.addaudithook(_end_before_acting)
            with footprint.replacing({(builtins, "open"): _open_nowhere, (io, "open"): _open_nowhere}):
                result = pickle.dumps(function())
            while result:
                result = result[os.write(writer, result) :]
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as pipe:
        result = pipe.read()
    os.waitpid(process, 0)
    signal.signal(signal.SIGCHLD, child_signal or signal.SIG_DFL)
    with contextlib.suppress(EOFError, pickle.UnpicklingError):
        return pickle.loads(result)
    return None


def _are_equal(episodes: Any, others: Any) -> bool:
    """A physics engine's results may depend a little on the addresses of its objects."""
    return episodes is not None and others is not None and np.allclose(episodes, others, 1e-3, 1e-6, equal_nan=True)


def _play(batch: Any, seed: int = 1, steps: int = _TRIAL_STEPS, short: int = _TRIAL_EPISODE) -> Any:
    """The observations and rewards of a few short episodes, whose actions do not depend on the seed."""
    played = list(RandomPlayer(batch).play(seed, steps, short))
    return np.append(values_of(played), np.frombuffer(b"".join(step.reward for step in played), np.float32))


class SharingWatch:
    """Watches one instance, from before its constructor. `another` makes a batch of a further one, in trials alone."""

    def __init__(self, another: Callable[[], Any], has_exit_handler: bool) -> None:
        # An exit handler may write even what looks like a cache.
        self.state = ModuleState(counts_keys=has_exit_handler)
        self.may_fork = True
        self._another = another
        self._has_exit_handler = has_exit_handler
        self._is_harmless: dict[str, bool] = {}
        self._changed: set[str] = set()
        self._environ = dict(os.environ)
        self._looks = 0
        self._began = time.monotonic()
        self._constructor_seconds = 0.0

    def after_constructor(self) -> dict[str, Change]:
        self._constructor_seconds = time.monotonic() - self._began
        return self.state.look()

    def _trial(self, function: Callable[..., Any], *arguments: Any, seconds: float = _TRIAL_SECONDS) -> Any:
        seconds += 3 * self._constructor_seconds
        return _in_trial(lambda: function(*arguments), seconds) if self.may_fork else None

    def _is_memo(self, name: str) -> bool:
        """Whether a list that is put back as imported grows in a play, and the same play then only repeats itself."""

        def play_twice() -> bool:
            rows = self.state.shorten(name)
            imported = len(rows)
            for steps in _STEPS_FOR_LISTS:
                first = _play(self._another(), steps=steps, short=0)
                if (grown := len(rows)) > imported:
                    return _are_equal(first, _play(self._another(), steps=steps, short=0)) and len(rows) == grown
            return False

        return name in self.state.lists and bool(self._trial(play_twice, seconds=_PATIENT_SECONDS))

    def _matters(self, name: str) -> bool:
        """A package numbers its objects or reuses a buffer, which its user cannot know. So its episodes decide."""
        if self._has_exit_handler:
            return True
        is_own = is_users(name) or name.startswith(("prl.", "numpy.", "random"))
        subject = name if is_own else "packages"
        if subject not in self._is_harmless:
            self._is_harmless[subject] = self._is_memo(name) if is_own else self._repeats_itself()
        return not self._is_harmless[subject]

    def _repeats_itself(self) -> bool:
        plays = self._trial(lambda: [_play(self._another()) for _ in range(2)], seconds=_PATIENT_SECONDS)
        return plays is not None and _are_equal(*plays)

    def refuse(self, changes: dict[str, Change]) -> None:
        for name, change in changes.items():
            if change > Change.FILLED and self._matters(name):
                raise Question(f"its instances change {name}, which belongs to none of them")

    def check_constructor(self, changes: dict[str, Change], drawn: Callable[[], dict[str, Change]]) -> None:
        """Asks if a second constructor changes a variable once more. Without one, the first one's changes decide."""

        def change_again() -> dict[str, Change]:
            self._another()
            return self.state.look() | drawn()

        changes = changes | drawn()
        if any(change > Change.FILLED or self.state.may_count(name) for name, change in changes.items()):
            repeated = self._trial(change_again, seconds=_PATIENT_SECONDS)
            self.refuse(changes if repeated is None else repeated)

    def _differs_from(self, first: Any, play_second: Callable[[], Any]) -> bool:
        """A constructor may also take its numbers from the system, and then no two instances are alike."""
        second = self._trial(play_second) if first is not None else None
        if second is None or _are_equal(first, second):
            return False
        return all(_are_equal(second, self._trial(play_second)) for _ in range(_REPEATS))

    def check_second_instance(self, batch: Any, changes: dict[str, Change]) -> None:
        """Asks if a change that looks like a cache's, as in a registry, gives the next instance other episodes."""
        names = [name for name in changes if is_users(name) and not self.state.is_cached_function(name)]
        names += ["os.environ"] if os.environ != self._environ else []
        if names and self._differs_from(self._trial(_play, batch), lambda: _play(self._another())):
            raise Question(f"its constructor changes {', '.join(names)}, and the next instance plays other episodes")

    def check_compiled_state(self, batch: Any) -> None:
        """Asks if an instance plays the same episodes under two seeds, and a second instance in its process others."""

        def play_second() -> Any:
            _play(batch)
            return _play(self._another())

        # The first observations mostly settle it.
        for steps in (0, _TRIAL_STEPS):
            first = self._trial(_play, batch, 1, steps)
            if first is None or not _are_equal(first, self._trial(_play, batch, 2, steps)):
                return
        if self._differs_from(first, play_second):
            raise Question(
                "its instances play the same episodes under different seeds, but different ones if they share a "
                "process, so a library or compiled code keeps state for them"
            )

    def look(self) -> None:
        """Call this after the instance's first reset, after its first step, and now and then later."""
        self._looks += 1
        is_early = self._looks <= _LOOKS_OF_LAZY_LOADERS
        if is_early:
            self._began = time.monotonic()
        for name, change in self.state.look().items():
            may_be_loaded = change == Change.SET or (change == Change.ALTERED and is_early)
            if may_be_loaded and name not in self._changed:
                self._changed.add(name)
            elif time.monotonic() < self._began + _SECONDS_TO_ASK or self._looks == _LOOKS_OF_LAZY_LOADERS + 1:
                self.refuse({name: change})
            elif change > Change.FILLED and self._matters(name):
                warn(Kind.CHANGED_MODULE, f"each instance has changed its own copy of {name}: {_QUESTION}")
