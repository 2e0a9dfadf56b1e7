"""Builds the command that runs the user's script with hooks, and cleans up its processes and files afterwards."""

from __future__ import annotations

import json
import os
import re
import signal
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from prl.diagnosis import confinement
from prl.diagnosis.system import usable_cores
from prl.launcher import Child
from prl.watching import edited, trackers
from prl.watching.setting import VARIABLE, Setting

_WATCHING = Path(trackers.__file__).parent
_OUR_FRAMES = re.compile(rf'^  File "{re.escape(str(_WATCHING))}/.*\n(?:    .*\n)*', re.MULTILINE)


def _kill_marked(folder: Path) -> None:
    """Kills processes that have left the script's session, recognising them by its environment variable."""
    mark = folder.name.encode()
    for entry in Path("/proc").glob("[0-9]*/environ"):
        with suppress(OSError):
            if any(one.startswith(VARIABLE.encode()) and mark in one for one in entry.read_bytes().split(b"\0")):
                os.kill(int(entry.parent.name), signal.SIGKILL)


@contextmanager
def scratch_folder() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="prl-diagnose-") as name:
        folder = Path(name).resolve()
        (folder / "layers").mkdir()
        os.mkfifo(folder / confinement.LIFELINE)
        with (folder / confinement.LIFELINE).open("r+b", buffering=0):
            try:
                yield folder
            finally:
                _kill_marked(folder)


def _first_stage(folder: Path, overlay: bool) -> list[str]:
    return [sys.executable, "-I", confinement.__file__, str(folder), "overlay" if overlay else "plain"]


def why_no_overlay() -> str:
    """Why the system allows no overlay, or '' if it allows one."""
    with scratch_folder() as folder, Child(_first_stage(folder, True), 30) as child:
        return child.reason().rpartition(" (")[0] if child.finish() else ""


def own_errors(child: Child) -> str:
    """The script's standard error, with the hooks' frames left out of tracebacks."""
    return _OUR_FRAMES.sub("", child.errors())


@dataclass(frozen=True)
class Script:
    python: str
    words: tuple[str, ...]  # the arguments after `python`
    overlay: bool

    def command(self, folder: Path, variables: Mapping[str, str] | None = None, **setting: Any) -> list[str]:
        """The command that runs the script with hooks. `folder` must come from scratch_folder()."""
        own = {
            **trackers.variables(str(folder)),
            **(variables or {}),
            VARIABLE: json.dumps(asdict(Setting(str(folder), usable_cores(), **setting))),
            "PYTHONPATH": os.pathsep.join(filter(None, [str(_WATCHING / "site"), os.environ.get("PYTHONPATH")])),
        }
        assigned = [f"{name}={value}" for name, value in own.items()]
        launcher = edited.LAUNCHER if os.path.abspath(self.words[0]) in setting.get("edited", ()) else ()
        return ["env", *assigned, *_first_stage(folder, self.overlay), self.python, *launcher, *self.words]
