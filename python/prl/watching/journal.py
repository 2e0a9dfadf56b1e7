"""Keeps accounts for each line that steps an environment, and appends them to a file several times a second.

The file is all that `prl diagnose` needs, so it can kill the script at any moment. An iteration ends at the first step
after learning. Lines whose steps are rarely followed by learning are evaluation.
"""

from __future__ import annotations

import json
import os
import sys
import time
from types import FrameType
from typing import Any

from prl.watching.clock import ACCOUNTS, CLOCK, PHASES, REST
from prl.watching.places import LineSampler, place_of
from prl.watching.setting import setting
from prl.watching.workers import Workers, accounts_of

_WORKER_MODULES = ("subproc_vec_env", "async_vector_env")
_BETWEEN_ITERATIONS, _WITHIN_ITERATIONS = 0.2, 0.5  # least seconds between entries
_UNEXPLAINED_SHARE = 0.2
_SYNCHRONISE_EVERY = 8


class Stepper:
    """A line that steps an environment."""

    def __init__(self, frame: FrameType) -> None:
        self.place = place_of(frame)
        self.in_worker = str(frame.f_globals.get("__name__")).endswith(_WORKER_MODULES)
        # A callback may evaluate between a rollout and its update.
        self.evaluates = frame.f_code.co_name.lower().lstrip("_").startswith(("eval", "test", "valid"))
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
        return {**counts, "seconds": dict(zip(ACCOUNTS, self.seconds, strict=True))}


def _synchronised_now() -> float:
    sys.modules["torch"].cuda.synchronize()
    return time.monotonic()


class Journal:
    def __init__(self) -> None:
        self.facts: dict[str, Any] = {}
        self.start()

    def start(self) -> None:
        self.steppers: dict[tuple[Any, int], Stepper] = {}
        self.last: Stepper | None = None
        self.lines = LineSampler()
        self.before_step: Any = None  # a race's; it is told whether an iteration has ended
        self._written = self._iteration_written = -_WITHIN_ITERATIONS
        self._iterations = self._iteration_entries = 0

    def __reduce__(self) -> str:
        return "JOURNAL"

    def begin_step(self, frame: FrameType, environment: Any, vector: bool) -> Stepper:
        """The clock has just switched."""
        key = (frame.f_code, frame.f_lasti)
        stepper = self.steppers.get(key) or self.steppers.setdefault(key, Stepper(frame))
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
        if not stepper.evaluates:
            self.last = stepper
        return stepper

    def _write(self, stepper: Stepper, ends_iteration: bool) -> None:
        self._written = CLOCK.since
        entry: dict[str, Any] = {"time": CLOCK.since, "events": CLOCK.events, "worker": stepper.in_worker}
        CLOCK.events = []
        if not stepper.in_worker:
            entry |= {"iterations": self._iterations, "ends_iteration": ends_iteration, "facts": self._facts()}
            entry |= {"synchronised": CLOCK.now is _synchronised_now, "lines": dict(self.lines.counts.most_common(20))}
            entry["steppers"] = {f"{one.place}#{key[1]}": one.entry() for key, one in self.steppers.items()}
            if stepper.seconds[REST] > _UNEXPLAINED_SHARE * max(1.0, sum(stepper.seconds[: len(PHASES)])):
                self.lines.start()
        if entry["events"] or not stepper.in_worker:
            with open(os.path.join(setting().folder, f"{os.getpid()}.jsonl"), "a", encoding="utf-8") as file:
                file.write(json.dumps(entry) + "\n")
        if ends_iteration:
            self._iteration_written, self._iteration_entries = CLOCK.since, self._iteration_entries + 1
            # A GPU computes behind the script's back. Waiting for it shows whose time that is, but slows the script.
            sampled = self._iteration_entries % _SYNCHRONISE_EVERY == 1 and self.facts.get("device") == "cuda"
            CLOCK.now = _synchronised_now if sampled else time.monotonic

    def _facts(self) -> dict[str, Any]:
        torch = sys.modules.get("torch")
        return {**self.facts, **({"torch_threads": torch.get_num_threads()} if torch else {})}


JOURNAL = Journal()
