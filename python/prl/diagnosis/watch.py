"""Runs the script for its budget, and returns what the hooks and the kernel saw."""

from __future__ import annotations

import errno
import json
import os
import sys
import time
from collections import Counter
from contextlib import closing, suppress
from dataclasses import dataclass, field
from pathlib import Path

from prl.diagnosis.sampler import Sample, Sampler
from prl.diagnosis.script import Script, own_errors, scratch_folder
from prl.diagnosis.system import SystemWatch, thread_state
from prl.errors import Error
from prl.launcher import Child
from prl.records import Record
from prl.watching import counters
from prl.watching.clock import PHASES

_LOOKS = 12  # readings of the kernel's figures per budget; more come early, in case the script ends
_TICK_SECONDS = 0.05
_STATE_SECONDS = 0.0073  # an odd period, so that it does not lock onto loops that take a round time


@dataclass(frozen=True)
class Watched:
    journals: dict[int, list[Record]]  # by process (prl/watching/journal.py)
    system: Record
    start_up_seconds: float
    finished: bool  # the script ended by itself
    ended: float  # when the watch ended, by the journals' clock
    process: int = 0  # the script's first process
    counters: list[Record] = field(default_factory=list)  # by thread (prl/watching/counters.py)
    progress: list[tuple[float, int]] = field(default_factory=list)  # times, with all steps until then
    cores: dict[int, float] = field(default_factory=dict)  # the cores that each thread kept busy
    samples: list[Sample] = field(default_factory=list)
    sampler_failure: str = ""
    printed_traceback: bool = False
    states: Counter[str] = field(default_factory=Counter)  # how often the stepping thread was in each state

    @property
    def members(self) -> set[int]:
        """The processes of vector environments."""
        return _members(self.journals)

    @property
    def training(self) -> list[Record]:
        """The journal of the process that learned, or else of the first that stepped."""
        own = [journal for journal in self.journals.values() if not journal[0]["worker"]]
        return max(own, key=lambda one: (one[-1]["iterations"], -one[0]["time"]))

    def trace(self) -> Record:
        """The timeline in the format of `prl train --trace`."""
        starts = [journal[0]["time"] for journal in self.journals.values() if not journal[0]["worker"]]
        start, events = min(starts, default=0.0), list[Record]()
        for process, journal in sorted(self.journals.items()):
            where = {"pid": process, "tid": process}
            title = f"{'worker' if journal[0]['worker'] else 'script'}, process {process}"
            events.append({"name": "thread_name", "ph": "M", **where, "args": {"name": title}})
            for phase, begin, end in (event for entry in journal for event in entry["events"]):
                if begin >= start and not (journal[0]["worker"] and PHASES[phase] == "rest"):
                    span = {"ts": round(1e6 * (begin - start), 2), "dur": round(1e6 * (end - begin), 2)}
                    events.append({"name": PHASES[phase], "ph": "X", **where, **span})
        return {"otherData": {"dropped_events": 0}, "traceEvents": events}


def _journals(folder: Path) -> dict[int, list[Record]]:
    # The kill may have torn the last line.
    lines = {int(file.stem): file.read_text(encoding="utf-8").split("\n")[:-1] for file in folder.glob("*.jsonl")}
    return {process: list(map(json.loads, own)) for process, own in lines.items() if own}


def _members(journals: dict[int, list[Record]]) -> set[int]:
    steppers = (stepper for journal in journals.values() for stepper in journal[-1].get("steppers", {}).values())
    return {process for stepper in steppers for process in stepper.get("members", ())}


def _counters(content: bytes, members: set[int]) -> list[Record]:
    """The counter rows without vector members, whose steps the vector counts unless the script bypassed its step()."""
    rows: list[Record] = []
    for values in counters.ROW.iter_unpack(content):
        numbers = [*map(int, values[: counters.FIRST]), *values[counters.FIRST :]]
        if numbers[0] not in members:
            rows.append(dict(zip(counters.FIELDS, numbers, strict=True)))
    if not any(row["steps"] for row in rows):
        return [{**row, "steps": row["member_steps"]} for row in rows]
    return rows


def _read_counters(folder: Path) -> tuple[float, bytes]:
    with suppress(FileNotFoundError):
        return time.monotonic(), (folder / counters.FILE).read_bytes()
    return time.monotonic(), b""


def _overlay_hint(errors: str) -> str:
    if any(os.strerror(code) in errors for code in (errno.EROFS, errno.EOVERFLOW, errno.EXDEV)):
        return "; the overlay may have refused a write, which --no-overlay allows"
    if os.strerror(errno.ECONNREFUSED) in errors:
        return "; the overlay cuts the script off from other programs' Unix sockets: if it uses one, give --no-overlay"
    return ""


def _show_errors(child: Child) -> None:
    # A progress bar leaves its line open.
    if errors := own_errors(child):
        print(errors.removesuffix("\n"), file=sys.stderr)


def _check_end(child: Child, overlay: bool) -> None:
    if status := child.poll():
        _show_errors(child)
        hint = _overlay_hint(child.errors()) if overlay else ""
        raise Error(f"the script ended with {f'signal {-status}' if status < 0 else f'exit status {status}'}{hint}", 1)


def _await_step(
    child: Child, folder: Path, sampler: Sampler, system: SystemWatch, seconds: float, unhooked_seconds: float
) -> bool:
    """Waits for the first step. Start-up is sampled too, since a script whose steps no hook sees has nothing else."""
    sampling = False
    next_look = 0.0
    while child.alive and not (folder / counters.STEPPING).exists():
        if child.seconds > (seconds if (folder / counters.HOOKED).exists() else unhooked_seconds):
            break
        if not sampling and (folder / counters.FILE).exists():
            sampler.start(child.session, unhooked_seconds)
            sampling = True
        if child.seconds > next_look:
            system.look()
            next_look = 1.5 * child.seconds
        child.wait(_TICK_SECONDS)
    return (folder / counters.STEPPING).exists()


def _follow(
    child: Child, folder: Path, system: SystemWatch, seconds: float, states: Counter[str]
) -> list[tuple[float, bytes]]:
    readings: list[tuple[float, bytes]] = []
    begin = time.monotonic()
    while child.alive and (used := time.monotonic() - begin) < seconds:
        rows = _counters(readings[-1][1], set()) if readings else []
        thread = next((row["thread"] for row in rows if row["steps"]), child.session)
        next_look = begin + min(seconds, used + min(seconds / _LOOKS, max(_TICK_SECONDS, used / 3)))
        while child.alive and time.monotonic() < next_look:
            child.wait(_STATE_SECONDS)
            states[thread_state(thread)] += 1
        system.look()
        readings.append(_read_counters(folder))
    return readings


def watch(
    script: Script, seconds: float, most_start_up: float, trace: bool = False, most_unhooked: float | None = None
) -> Watched:
    """Runs the script and watches it for `seconds` from its first step. Raises Error.

    The first step may take `most_start_up` seconds, or `most_unhooked` while no environment class has been hooked.
    """
    states = Counter[str]()
    with scratch_folder() as folder:
        command = script.command(folder, trace=trace, watcher=os.getpid())
        sampler = Sampler(script.python, folder)
        with Child(command, float("inf"), interrupt=False) as child, closing(sampler):
            system, readings = SystemWatch(child.session), []
            steps = _await_step(child, folder, sampler, system, most_start_up, most_unhooked or most_start_up)
            start_up = child.seconds
            if steps:
                sampler.start(child.session, seconds)
                system = SystemWatch(child.session)
                (folder / counters.ATTACHED).touch()
                print(f"watching for {seconds:g} s, after {start_up:.1f} s of start-up", file=sys.stderr, flush=True)
                readings = _follow(child, folder, system, seconds, states)
            finished, ended = not child.alive, time.monotonic()
            samples = [sample for sample in sampler.finish() if steps or not sample.imports]
            _check_end(child, script.overlay)
            if not finished:
                ended = time.monotonic()
            # A worker may have failed while the script went on, or waited for it.
            printed_traceback = "Traceback (most recent call last)" in child.errors()
            if printed_traceback or not steps:
                _show_errors(child)
        journals = _journals(folder)
        _, content = _read_counters(folder)
    members = _members(journals)
    threads = _counters(content, set())
    workers = {row["thread"] for row in threads if row["steps"] or not steps}
    return Watched(
        journals,
        system.document({row["thread"] for row in threads}, workers),
        start_up,
        finished,
        ended,
        process=child.session,
        counters=_counters(content, members),
        progress=[(when, sum(row["steps"] for row in _counters(rows, members))) for when, rows in readings],
        cores=system.cores_by_thread(),
        samples=samples,
        sampler_failure=sampler.failure,
        printed_traceback=printed_traceback,
        states=states,
    )
