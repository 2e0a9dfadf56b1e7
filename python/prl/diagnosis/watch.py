"""Runs the script for its budget, and returns what the hooks and the kernel saw."""

from __future__ import annotations

import errno
import json
import os
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from prl.diagnosis.script import Script, own_errors, scratch_folder
from prl.diagnosis.system import SystemWatch
from prl.errors import Error
from prl.launcher import Child
from prl.records import Record
from prl.watching.clock import PHASES

_NOTHING_TO_HOOK = (
    "prl diagnose sees environments of Gymnasium and Stable-Baselines3 that a script's main thread steps, and no others"
)


@dataclass(frozen=True)
class Watched:
    journals: dict[int, list[Record]]  # by process (prl/watching/journal.py)
    system: Record
    start_up_seconds: float
    finished: bool  # by itself
    ended: float  # by the journals' clock

    @property
    def training(self) -> list[Record]:
        """The journal of the process that learned, or else of the first that stepped."""
        own = [journal for journal in self.journals.values() if not journal[0]["worker"]]
        return max(own, key=lambda one: (one[-1]["iterations"], -one[0]["time"]))

    def trace(self) -> Record:
        """In the format of `prl train --trace`."""
        start, events = self.training[0]["time"], list[Record]()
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


def _check_end(child: Child, overlay: bool) -> None:
    if status := child.poll():
        print(errors := own_errors(child), end="", file=sys.stderr)
        refused = overlay and any(os.strerror(code) in errors for code in (errno.EROFS, errno.EOVERFLOW, errno.EXDEV))
        hint = "; the overlay may have refused a write, which --no-overlay allows" * refused
        raise Error(f"the script ended with {f'signal {-status}' if status < 0 else f'exit status {status}'}{hint}", 1)


def watch(script: Script, seconds: float, most_start_up: float, trace: bool = False) -> Watched:
    """The budget begins with the first step. Raises Error."""
    with scratch_folder() as folder:
        with Child(script.command(folder, trace=trace), float("inf"), interrupt=False) as child:
            while child.alive and not any(folder.glob("*.jsonl")):
                if child.seconds > most_start_up:
                    print(own_errors(child), end="", file=sys.stderr)
                    raise Error(f"no step within {most_start_up:g} s (--start-up): {_NOTHING_TO_HOOK}", 1)
                child.wait(0.05)
            start_up, end, system = child.seconds, time.monotonic() + seconds, SystemWatch(child.session)
            print(f"watching for {seconds:g} s, after {start_up:.1f} s of start-up", file=sys.stderr, flush=True)
            while child.alive and (left := end - time.monotonic()) > 0:
                child.wait(min(left, seconds / 12))
                system.look()
            _check_end(child, script.overlay)
            finished, ended = not child.alive, time.monotonic()
        watched = Watched(_journals(folder), system.document(), start_up, finished, ended)
    if all(journal[0]["worker"] for journal in watched.journals.values()):
        raise Error(f"the script ended without a step: {_NOTHING_TO_HOOK}", 1)
    if len(watched.training) < 2:
        remedy = "it ended too soon: let it train longer" if finished else "give a larger --budget"
        raise Error(f"the script took too few steps to measure; {remedy}", 1)
    return watched
