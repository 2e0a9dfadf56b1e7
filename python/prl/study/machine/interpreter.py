"""A Python interpreter that runs use: its version, where it finds modules, and its installed packages."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterable
from functools import cache
from importlib import metadata
from pathlib import Path
from typing import Any

_DESCRIBE = "import json, sys; print(json.dumps([sys.version, sys.path]))"
_LOCATE = "import importlib.util, json, sys; print(json.dumps(importlib.util.find_spec(sys.argv[1]).origin))"
_TIMEOUT_SECONDS = 60


def _normalised(requirement: str) -> str:
    name = re.split(r"[^\w.-]", requirement)[0]
    return re.sub(r"[-_.]+", "_", name).lower()


class Interpreter:
    """Describes an interpreter. One that cannot start has no version or packages; the runner then reports it."""

    def __init__(self, program: str):
        self._program = program
        version, path = self._ask(_DESCRIBE) or ("", [])
        self.version: str = version
        self._versions: dict[str, str] = {}
        self._distributions: dict[str, metadata.Distribution] = {}
        self._providers: dict[str, set[str]] = {}
        self._requirements: dict[str, list[str]] = {}
        self._located: dict[str, str | None] = {}
        # These folders hold the user's code: PYTHONPATH, and most editable installations.
        self.source_folders: list[Path] = []
        for folder in map(Path, filter(None, path)):
            for entry in sorted(folder.glob("*.dist-info")):
                self._add_package(entry)
            if not folder.name.endswith(("-packages", "lib-dynload")) and not (folder / "os.py").is_file():
                self.source_folders.append(folder)

    def _ask(self, code: str, *words: str) -> Any:
        command = [self._program, "-c", code, *words]
        try:
            answer = subprocess.run(command, capture_output=True, check=True, timeout=_TIMEOUT_SECONDS)
            return json.loads(answer.stdout.splitlines()[-1])
        except OSError, subprocess.CalledProcessError, ValueError, IndexError:
            return None
        except subprocess.TimeoutExpired as error:
            raise ValueError(f"{self._program} did not answer within {_TIMEOUT_SECONDS} s") from error

    def _add_package(self, entry: Path) -> None:
        name, _, version = entry.stem.partition("-")
        name = _normalised(name)
        if name in self._versions:
            return
        self._versions[name] = version
        self._distributions[name] = metadata.Distribution.at(entry)
        files = self._distributions[name].read_text("RECORD") or name
        for module in set(re.findall(r"^\w+", files, re.MULTILINE)):
            self._providers.setdefault(module, set()).add(name)

    def unversioned_folder(self, module: str) -> Path | None:
        """The folder of a top-level module that no package lists among its files, as after `pip install -e`."""
        if module not in self._providers and module not in self._located:
            self._located[module] = self._ask(_LOCATE, module)
        origin = self._located.get(module)
        if origin is None:
            return None
        return Path(origin.removesuffix("__init__.py")).parent

    def versions(self, modules: Iterable[str]) -> dict[str, str]:
        """The versions of the packages that provide these top-level modules, and of all that those require."""
        found: dict[str, str] = {}
        waiting = [name for module in modules for name in self._providers.get(module, ())]
        while waiting:
            name = waiting.pop()
            if name in found or name not in self._versions:
                continue
            found[name] = self._versions[name]
            if name not in self._requirements:
                lines = self._distributions[name].requires or ()
                self._requirements[name] = [
                    _normalised(line) for line in lines if "extra" not in line.partition(";")[2]
                ]
            waiting += self._requirements[name]
        return found


@cache
def _described(program: str, python_path: str | None) -> Interpreter:
    return Interpreter(program)


def describe_interpreter(program: str) -> Interpreter:
    """The description of an interpreter, cached for the life of this process unless PYTHONPATH changes."""
    return _described(program, os.environ.get("PYTHONPATH"))
