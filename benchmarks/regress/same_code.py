"""Which programs have the same code in two builds, and so need no timing.

The programs' bytes cannot tell, since they hold the commit and paths. So Ninja is asked for every command that leads to
a program, which includes the shared libraries that it loads. The commands must be equal but for the trees' paths. Each
object file must have equal sources or, as after a change of comments, equal bytes. Files that a command names must be
equal too, and so must the environment host if the program can start it. Whatever cannot be read counts as changed.
"""

from __future__ import annotations

import ast
import filecmp
import hashlib
import os
import re
import subprocess
from collections.abc import Iterable
from functools import cache
from pathlib import Path

from benchmarks.regress.building import Side

_COMPILED = re.compile(r" -MT (\S+) ")
_COMMIT_LINES = re.compile(r"^#define PRL_BUILD_(COMMIT|SOURCE_DIGEST) .*$", re.MULTILINE)
_NAMED_PATH = re.compile(r'<source>/([^\s"\\,;]+)')
_DEFINITION = re.compile(r" \"?-D\S+")
_HOST_PACKAGE = "prl.env_host"


class _Build:
    def __init__(self, side: Side):
        self.side = side
        self._digest = cache(self._read_digest)
        self._sources: dict[str, list[str]] = {}
        for block in self._ninja("deps").split("\n\n"):
            title, *files = block.split("\n")
            if title.endswith("(VALID)"):
                self._sources[title.partition(": #deps")[0]] = [file.strip() for file in files]

    def _ninja(self, *words: str) -> str:
        command = ["ninja", "-t", *words]
        return subprocess.run(command, cwd=self.side.build, capture_output=True, text=True, check=True).stdout

    def _without_paths(self, text: str) -> str:
        # The base's .venv is a link to head's, and its commands may name either.
        environment = self.side.source / ".venv"
        for path in (environment, environment.resolve()):
            text = text.replace(str(path), "<venv>")
        return text.replace(str(self.side.build), "<build>").replace(str(self.side.source), "<source>")

    def _read_digest(self, file: str) -> str:
        path = Path(os.path.normpath(self.side.build / file))
        name = self._without_paths(str(path))
        if not name.startswith(("<source>", "<build>")):
            return name  # Both sides read the same file.
        if path.is_dir():
            return " ".join(self._digest(str(entry)) for entry in sorted(path.iterdir()))
        text = _COMMIT_LINES.sub("", self._without_paths(os.fsdecode(path.read_bytes())))
        return f"{name} {hashlib.sha256(os.fsencode(text)).hexdigest()}"

    def commands(self, target: str) -> set[str]:
        return set(self._without_paths(self._ninja("commands", target)).splitlines())

    def sources_of(self, compiled: str) -> set[str]:
        return {self._digest(file) for file in self._sources[compiled]}

    def named_in(self, words: str) -> list[str]:
        return [self._digest(str(self.side.source / name)) for name in _NAMED_PATH.findall(words)]


def _imported(code: bytes, package: str) -> list[str]:
    modules = []
    for node in ast.walk(ast.parse(code)):
        if isinstance(node, ast.Import):
            modules += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            parent = package.rsplit(".", node.level - 1)[0] if node.level else None
            module = ".".join(filter(None, (parent, node.module)))
            modules += [module, *(f"{module}.{alias.name}" for alias in node.names)]
    return modules


def host_python(source: Path) -> dict[Path, bytes]:
    """The files of the environment host, and those of the tree that it imports."""
    root = source / "python"
    package = Path("prl/__init__.py")
    files = {package: (root / package).read_bytes()}  # The package imports its modules only on demand.
    pending = [path.relative_to(root) for path in root.joinpath(*_HOST_PACKAGE.split(".")).rglob("*.py")]
    while pending:
        file = pending.pop()
        if file in files or not (root / file).is_file():
            continue
        files[file] = (root / file).read_bytes()
        for module in _imported(files[file], ".".join(file.parent.parts)):
            path = Path(*module.split("."))
            pending += [path.with_suffix(".py"), *(folder / "__init__.py" for folder in (path, *path.parents))]
    return files


def _same_result(command: str, base: _Build, head: _Build) -> bool:
    compiled = _COMPILED.search(command)
    if compiled is None:
        return base.named_in(command) == head.named_in(command)
    definitions = "".join(_DEFINITION.findall(command))
    if base.named_in(definitions) != head.named_in(definitions):
        return False
    if base.sources_of(compiled[1]) == head.sources_of(compiled[1]):
        return True
    return filecmp.cmp(base.side.build / compiled[1], head.side.build / compiled[1], shallow=False)


def _same_program(program: Path, base: _Build, head: _Build) -> bool:
    target = str(program.relative_to(head.side.build))
    try:
        commands = head.commands(target)
        if commands != base.commands(target) or not all(_same_result(command, base, head) for command in commands):
            return False
        if _HOST_PACKAGE.encode() not in program.read_bytes():
            return True
        return host_python(base.side.source) == host_python(head.side.source)
    except OSError, KeyError, SyntaxError, subprocess.CalledProcessError:
        return False


def same_programs(base: Side, head: Side, programs: Iterable[Path]) -> set[Path]:
    """The `programs` of head whose code is the same in the base. Both sides must have just built them."""
    builds = _Build(base), _Build(head)
    return {program for program in programs if _same_program(program, *builds)}
