"""Samples the stacks of all the script's threads and processes, with py-spy.

A sampler inside Python runs only where the interpreter lets it, and so charges `a @ b` to a later line.
"""

from __future__ import annotations

import os
import re
import select
import shutil
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from prl.launcher import processes_of_session, shared_watchdog

_WANTED_SAMPLES, _LOWEST_RATE, _HIGHEST_RATE = 1500, 10, 100
_MOST_PAUSES = 150  # pauses per second, over all processes
_PATIENCE_SECONDS = 8.0
_STACK = re.compile(r"(?:.*;)?process (\d+):.*?;thread \((\w+)\)[^;]*;(.*) (\d+)")
_FRAME = re.compile(r"(\S+) \((.*?)(?::(\d+))?\)(?:;|$)")


class Frame(NamedTuple):
    file: str
    line: int
    function: str


class Sample(NamedTuple):
    process: int
    thread: int
    stack: tuple[Frame, ...]  # the outermost frame first
    weight: float

    @property
    def imports(self) -> bool:
        return any(frame.file.startswith("<frozen importlib") for frame in self.stack)


def parse(text: str) -> list[Sample]:
    """Reads py-spy's raw format. Only some of its versions put the class before a function's name."""
    samples = []
    for match in filter(None, map(_STACK.fullmatch, text.splitlines())):
        process, thread, frames, count = match.groups()
        stack = tuple(
            Frame(file, int(line or 0), name.rpartition(".")[2]) for name, file, line in _FRAME.findall(frames)
        )
        samples.append(Sample(int(process), int(thread, 0), stack, int(count)))
    return samples


def find_py_spy(python: str) -> str | None:
    folders = [os.path.dirname(sys.executable), os.path.dirname(python), *os.get_exec_path()]
    return shutil.which("py-spy", path=os.pathsep.join(filter(None, folders)))


class Sampler:
    """Runs py-spy on the script. If there are no samples, `failure` says why."""

    def __init__(self, python: str, folder: Path) -> None:
        self._program = find_py_spy(python)
        self._output = folder / "stacks"
        self._errors = folder / "sampler-errors"
        self._process: subprocess.Popen[bytes] | None = None
        self.failure = "" if self._program else "py-spy is not installed (pip install py-spy)"

    def start(self, process: int, seconds: float) -> None:
        """Drops earlier samples, and returns once py-spy has attached."""
        if not self._program:
            return
        self.close()
        self._output.unlink(missing_ok=True)
        # Each sample pauses the script, so a longer watch takes them less often.
        rate = round(min(_HIGHEST_RATE, _WANTED_SAMPLES / seconds))
        # Processes that work in step all wait while any of them is paused, which would look like costly messages.
        processes = max(1, len(processes_of_session(process)))
        rate = max(_LOWEST_RATE, min(rate, _MOST_PAUSES // processes))
        command = [self._program, "record", "--pid", str(process), "--rate", str(rate)]
        command += ["--subprocesses", "--threads", "--idle", "--full-filenames"]
        command += ["--format", "raw", "--output", str(self._output)]
        # py-spy must die with prl too: even a killed script cannot end while its tracer holds it.
        variables = os.environ | shared_watchdog().mark(interrupt=False)
        with self._errors.open("wb") as errors:
            self._process = subprocess.Popen(
                command, env=variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors
            )
        assert self._process.stdout
        select.select([self._process.stdout], [], [], _PATIENCE_SECONDS)

    def close(self) -> None:
        if self._process:
            self._process.send_signal(signal.SIGINT)
            with self._process, suppress(subprocess.TimeoutExpired):
                try:
                    self._process.communicate(timeout=_PATIENCE_SECONDS)
                finally:
                    self._process.kill()
            self._process = None

    def finish(self) -> list[Sample]:
        self.close()
        with suppress(FileNotFoundError):
            if samples := parse(self._output.read_text(encoding="utf-8", errors="replace")):
                return samples
        if self._program:
            self.failure = "py-spy took no sample"
            with suppress(FileNotFoundError, IndexError):
                self.failure += f" ({self._errors.read_text(errors='replace').strip().splitlines()[0]})"
        return []
