"""Keeps accounts for each call path that steps an environment, and appends them to a file several times a second.

The file is all that `prl diagnose` needs, so it can kill the script at any moment. An iteration ends at the first step
after learning.
"""

from __future__ import annotations

import json
import os
import sys
import threading
import time
from contextlib import suppress
from types import FrameType
from typing import Any

from prl.watching.clock import ACCOUNTS, CLOCK, REST
from prl.watching.counters import AS_MEMBER, EVALUATED, LAST, TAKEN, stepping_row
from prl.watching.places import LineSampler, evaluators, place_of, users_place
from prl.watching.setting import setting
from prl.watching.workers import Workers, accounts_of

_WORKER_MODULES = ("subproc_vec_env", "async_vector_env")
_BETWEEN_ITERATIONS, _WITHIN_ITERATIONS = 0.2, 0.5  # least seconds between entries
_CALLERS = 3  # the number of callers that tell the paths to one line apart
_SYNCHRONISE_EVERY = 8


class Stepper:
    """A line that steps an environment, as reached from certain callers."""

    def __init__(self, frame: FrameType) -> None:
        self.place = place_of(frame)
        self.in_worker = str(frame.f_globals.get("__name__")).endswith(_WORKER_MODULES)
        self.caller = users_place(frame.f_back) if frame.f_back else ""
        self.evaluators = evaluators(frame)
        self.evaluates = bool(self.evaluators)
        self.members: list[int] = []
        self.seconds = accounts_of(os.getpid()) if self.in_worker else [0.0] * len(ACCOUNTS)
        self.steps = self.fed = self.identity = 0
        self.count = 1
        self.workers: Workers | None = None
        self.environment: dict[str, Any] = {}

    def meet(self, environment: Any, vector: bool) -> None:
        self.identity, inner = id(environment), environment
        while vector and (wrapped := vars(inner).get("venv", vars(inner).get("env"))) is not None:
            if not hasattr(wrapped, "num_envs"):
                break
            inner = wrapped
        processes = [getattr(one, "pid", 0) for one in vars(inner).get("processes", ())] if vector else []
        self.count, self.workers = int(environment.num_envs) if vector else 1, Workers(processes) if processes else None
        self.members = processes
        self.environment = {
            "class": type(inner).__name__ if vector else "",
            "count": self.count,
            "subprocesses": bool(processes),
            "made_at": vars(inner).get("prl_made_at", "") if vector else "",
            "render_mode": str(getattr(environment, "render_mode", None) or ""),
        }

    def entry(self) -> dict[str, Any]:
        if self.workers:
            self.workers.copy_samples(self.seconds)
        counts = {"steps": self.steps, "fed": self.fed, "environment": self.environment}
        counts |= {"evaluators": self.evaluators, "caller": self.caller, "members": self.members}
        return {**counts, "seconds": dict(zip(ACCOUNTS, self.seconds, strict=True))}


def _synchronised_now() -> float:
    sys.modules["torch"].cuda.synchronize()
    return time.monotonic()


def _queued_seconds() -> float:
    """The seconds that this thread has waited for a core."""
    with suppress(OSError), open("/proc/thread-self/schedstat", encoding="ascii") as file:
        return int(file.read().split()[1]) / 1e9
    return 0.0


class Journal:
    def __init__(self) -> None:
        self.facts: dict[str, Any] = {}
        self.start()

    def start(self) -> None:
        self.steppers: dict[tuple[Any, ...], Stepper] = {}
        self._current: Any = None  # the stepper of the latest step
        self._site: Any = None
        self._row: Any = None
        self._rest_at_step = 0.0
        self.last: Stepper | None = None
        self.lines = LineSampler()
        self.before_step: Any = None  # a race's callback, which is told whether an iteration has ended
        self._written = self._iteration_written = -_WITHIN_ITERATIONS
        self._iterations = self._iteration_entries = 0

    def __reduce__(self) -> str:
        return "JOURNAL"

    def _leave_stepper(self) -> None:
        """Moves the time after an evaluation's last step from the evaluation back to the training loop."""
        if self._current.evaluates and self.last and self.last is not self._current:
            self.last.seconds[REST] += self._current.seconds[REST] - self._rest_at_step
            self._current.seconds[REST] = self._rest_at_step

    def _find_stepper(self, frame: FrameType) -> None:
        path: list[Any] = [evaluators(frame)]
        caller: FrameType | None = frame
        while caller is not None and len(path) <= 1 + _CALLERS:
            path.append((caller.f_code.co_filename, caller.f_lineno))
            caller = caller.f_back
        stepper = self.steppers.get(tuple(path)) or self.steppers.setdefault(tuple(path), Stepper(frame))
        if self._current is None:
            self._row = stepping_row()
            CLOCK.since = CLOCK.now()
            if setting().watcher and not stepper.in_worker:
                self.lines.start()
        elif stepper is not self._current:
            self._leave_stepper()
        self._current = stepper

    def begin_step(self, frame: FrameType, environment: Any, vector: bool) -> Stepper:
        """Counts a step and returns its Stepper. Call it just after the clock has switched to the step's phase."""
        # Walking the stack costs as much as a cheap step, so it is done only where the path may have changed.
        site = (frame.f_code, frame.f_lasti, id(environment))
        if site != self._site or CLOCK.new_episode:
            self._site = site
            CLOCK.new_episode = False
            self._find_stepper(frame)
        stepper: Stepper = self._current
        if stepper.identity != id(environment):
            stepper.meet(environment, vector)
        ended, CLOCK.learned, CLOCK.seconds = CLOCK.learned and self.last is not None, False, stepper.seconds
        if ended and self.last:
            self.last.fed += 1
            self._iterations += 1
        if self.before_step and not stepper.in_worker:
            self.before_step(ended)
        elif ended and CLOCK.since > self._iteration_written + _BETWEEN_ITERATIONS:
            self._write(stepper, True)
        elif CLOCK.since > self._written + _WITHIN_ITERATIONS:
            self._write(stepper, False)
        stepper.steps += stepper.count
        self._row[AS_MEMBER if stepper.in_worker else TAKEN] += stepper.count
        self._row[LAST] = CLOCK.since
        if stepper.evaluates:
            self._row[EVALUATED] += stepper.count
            self._rest_at_step = stepper.seconds[REST]
        # A callback may evaluate between a rollout and its update.
        if not stepper.evaluates or self.last is None or len(stepper.evaluators) <= len(self.last.evaluators):
            self.last = stepper
        return stepper

    def finish(self) -> None:
        """Writes the last entry as the process ends, and stops the timer, whose signal would kill it during exit."""
        self.lines.stop()
        if self._current and not self.before_step and threading.get_ident() == CLOCK.thread:
            CLOCK.switch(REST)
            self._leave_stepper()
            only_iteration = CLOCK.learned and not self._iterations
            # No further step ends the last iteration, although its steps are in this entry.
            if CLOCK.learned:
                self._iterations += 1
            self._write(self._current, only_iteration, final=True)

    def _write(self, stepper: Stepper, ends_iteration: bool, final: bool = False) -> None:
        self._written = CLOCK.since
        entry: dict[str, Any] = {"time": CLOCK.since, "events": CLOCK.events, "worker": stepper.in_worker}
        CLOCK.events = []
        if not stepper.in_worker:
            entry |= {"iterations": self._iterations, "ends_iteration": ends_iteration, "facts": self._facts()}
            entry |= {"synchronised": CLOCK.now is _synchronised_now, "lines": dict(self.lines.counts)}
            entry |= {"final": final, "queued": _queued_seconds()}
            numbered = enumerate(self.steppers.values())
            entry["steppers"] = {f"{path.place}#{index}": path.entry() for index, path in numbered}
            entry["samples"], CLOCK.samples = CLOCK.samples, []
        if entry["events"] or not stepper.in_worker:
            with open(os.path.join(setting().folder, f"{os.getpid()}.jsonl"), "a", encoding="utf-8") as file:
                file.write(json.dumps(entry) + "\n")
        if ends_iteration:
            self._iteration_written, self._iteration_entries = CLOCK.since, self._iteration_entries + 1
            # A GPU computes asynchronously. Waiting for it shows which phase its time belongs to, but slows the script.
            sampled = self._iteration_entries % _SYNCHRONISE_EVERY == 1 and self.facts.get("device") == "cuda"
            CLOCK.now = _synchronised_now if sampled else time.monotonic

    def _facts(self) -> dict[str, Any]:
        torch = sys.modules.get("torch")
        if not torch:
            return self.facts
        return {**self.facts, "torch_threads": torch.get_num_threads(), "anomaly_detection": torch.is_anomaly_enabled()}


JOURNAL = Journal()
