"""The files and packages that a Python module imports, found without running it."""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator, Sequence
from functools import cache
from importlib.machinery import all_suffixes
from pathlib import Path

from prl.input_file import SOURCE, digest_of_file, read_bytes
from prl.study.machine.interpreter import Interpreter


def _imports_below(node: ast.AST) -> Iterator[str]:
    children = list(ast.iter_child_nodes(node))
    match node:
        case ast.Import():
            yield from (alias.name for alias in node.names)
        case ast.ImportFrom():
            package = "." * node.level + (f"{node.module}." if node.module else "")
            yield from (package + alias.name for alias in node.names)
        case ast.Call(
            func=ast.Name(id="import_module") | ast.Attribute(attr="import_module"),
            args=[ast.Constant(value=str(name)), *_],
        ):
            yield name
        case ast.If(test=ast.Name(id="TYPE_CHECKING")):
            children = list(node.orelse)
    for child in children:
        yield from _imports_below(child)


@cache
def _imported_names(source: bytes) -> frozenset[str]:
    """The dotted names that the source imports. The last part need not be a module; relative names keep their dots."""
    try:
        return frozenset(_imports_below(ast.parse(source)))
    except SyntaxError, ValueError, RecursionError, MemoryError:  # the run says what is wrong with the file
        return frozenset()


def _files_of(name: str, folder: Path) -> list[Path]:
    """The files below `folder` that importing `name` runs: the module's, and its packages'."""
    files = []
    for part in name.split("."):
        candidates = [f"{part}/__init__.py", *(part + suffix for suffix in all_suffixes())]
        files += [folder / candidate for candidate in candidates if (folder / candidate).is_file()][:1]
        folder /= part
        if not folder.is_dir():
            break
    return files


class Imports:
    """Collects local `files`, and the top-level names of the `installed` modules that they import."""

    def __init__(self, python: Interpreter, folders: Sequence[Path]):
        self._python = python
        self._folders = [*folders, *python.source_folders]
        self._seen: set[str] = set()
        self.files: dict[Path, str] = {}  # the digest of each
        self.installed: set[str] = set()

    def add_script(self, path: Path) -> None:
        """Adds a file that is imported by its path, as prl.env_host.loading does it."""
        packages = []
        root = path.parent
        while (root / "__init__.py").is_file() and root.name.isidentifier():
            packages.append(root / "__init__.py")
            root = root.parent
        self._folders[:0] = [root, path.parent]
        for file in (path, *packages):
            self._add_file(file)

    def add_module(self, name: str) -> None:
        if name in self._seen:
            return
        self._seen.add(name)
        top = name.partition(".")[0]
        files: list[Path] = next(filter(None, (_files_of(name, folder) for folder in self._folders)), [])
        if not files and top not in sys.stdlib_module_names:
            self.installed.add(top)
            if folder := self._python.unversioned_folder(top):
                files = _files_of(name, folder)
        for file in files:
            self._add_file(file)

    def _add_file(self, path: Path) -> None:
        if path in self.files or not path.is_file():
            return
        # A compiled module may have any size, and names no imports.
        source = b"" if path.suffix == ".so" else read_bytes(path, SOURCE)
        self.files[path] = digest_of_file(path)
        for name in sorted(_imported_names(source)):
            level = len(name) - len(name.lstrip("."))
            if not level:
                self.add_module(name)
            elif level <= len(path.parents):
                for file in _files_of(name[level:], path.parents[level - 1]):
                    self._add_file(file)
