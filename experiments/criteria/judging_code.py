"""Computes a digest of the code that some functions reach, ignoring comments and annotations.

It follows names through imports, one top-level definition at a time. So a function that only makes a table does not
count, although its module also judges. A method counts if its class is reached, and any reached code reads an attribute
of that name. Nothing is imported or run.
"""

from __future__ import annotations

import ast
import hashlib
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass, field
from functools import cache
from importlib.util import resolve_name
from pathlib import Path
from typing import Any

# Judging code reaches these modules, but they only present results, or start runs and keep their files.
_NOT_JUDGING = (
    "plots.render.",
    "prl.report.figures.",
    "plots.tables.",
    "prl.report.records.archive.",
    "prl.study.running.",
    "prl.study.machine.",
    "experiments.freeze.",
    # The freeze has the results of the functions that read study files, so a new key in those files changes nothing.
    "prl.study.planning.study.load_studies.",
    "prl.study.planning.study.study_named.",
    "prl.study.planning.study.stored_tables.",
)
_NO_MEANING = ("annotation", "returns", "type_comment", "type_params", "kind", "ctx")
_NAMED_FUNCTION = re.compile(r"\w+(?:\.\w+)+:\w+")


def named_functions(text: str) -> list[str]:
    """The dotted name of each module:function in the text."""
    return [name.replace(":", ".") for name in _NAMED_FUNCTION.findall(text)]


def _has_meaning(node: Any) -> bool:
    match node:
        case ast.Expr(value=ast.Constant()) | ast.Pass() | ast.If(test=ast.Name(id="TYPE_CHECKING"), orelse=[]):
            return False
    return True


def _dotted(node: ast.AST) -> str:
    if isinstance(node, ast.Attribute) and (owner := _dotted(node.value)):
        return f"{owner}.{node.attr}"
    return node.id if isinstance(node, ast.Name) else ""


def _meaning(node: Any, used: set[str], in_class: bool = False) -> str:
    """A text of the syntax tree that, unlike ast.dump, is equal in every Python. Adds the names it reads to `used`."""
    if isinstance(node, list):
        return f"[{','.join(_meaning(element, used, in_class) for element in node if _has_meaning(element))}]"
    if not isinstance(node, ast.AST):
        return ascii(node)
    if name := _dotted(node):
        used.add(name)
        return name
    match node:
        case ast.AnnAssign(value=ast.expr() as value) if not in_class:  # in a class, an annotation makes a field
            node = ast.Assign([node.target], value)
        case ast.JoinedStr():  # some versions put empty texts between the parts of an f-string
            node = ast.JoinedStr([part for part in node.values if getattr(part, "value", None) != ""])
        case ast.Constant(value=str(text)):
            used.update(f":{function}" for function in named_functions(text))
    # The fields that later versions add are empty in code that Python 3.11 can run.
    parts = [
        f"{key}={_meaning(member, used, isinstance(node, ast.ClassDef))}"
        for key, member in sorted(ast.iter_fields(node))
        if key not in _NO_MEANING and member not in (None, [])
    ]
    return f"{type(node).__name__}({','.join(parts)})"


def _attributes(node: ast.AST) -> set[str]:
    """The names of all attributes that the code may read, each with a leading dot."""
    names = set()
    for inner in ast.walk(node):
        match inner:
            case ast.Attribute(attr=name):
                names.add(f".{name}")
            case ast.Call(func=ast.Name(id="getattr" | "hasattr"), args=[_, ast.Constant(value=str(name)), *_]):
                names.add(f".{name}")
    return names


def _split_class(definition: ast.ClassDef) -> tuple[ast.ClassDef, list[ast.FunctionDef]]:
    """The class without its ordinary methods, and those methods. Python itself calls the special ones, so they stay."""
    statements = [member for member in definition.body if not isinstance(member, ast.FunctionDef)]
    aliased = {node.id for member in statements for node in ast.walk(member) if isinstance(node, ast.Name)}
    shell = copy(definition)
    shell.body = []
    methods = []
    for member in definition.body:
        if isinstance(member, ast.FunctionDef) and not member.name.endswith("__") and member.name not in aliased:
            methods.append(member)
        else:
            shell.body.append(member)
    return shell, methods


@dataclass
class _Module:
    """A module's definitions and imports, by top-level name. A method has the name Class.method.

    The empty name has the statements that define nothing, and "*" the imports of everything.
    """

    meanings: dict[str, str] = field(default_factory=lambda: defaultdict(str))
    uses: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    imports: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))

    def define(self, name: str, definition: ast.stmt) -> None:
        self.meanings[name] += _meaning(definition, self.uses[name])
        self.uses[name] |= _attributes(definition)


def _defined_names(statement: ast.stmt) -> list[str]:
    match statement:
        case ast.FunctionDef(name=name) | ast.ClassDef(name=name) | ast.AnnAssign(target=ast.Name(id=name)):
            return [name]
        case ast.Assign(targets=[ast.Name(id=name)]):
            return [name]
        case ast.Assign(targets=[ast.Tuple(elts=targets)]):
            return [target.id if isinstance(target, ast.Name) else "" for target in targets]
    return [""]


def _bindings(tree: ast.Module, package: str) -> Iterator[tuple[str, str]]:
    """Each imported name, with the dotted name that it stands for."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            for alias in node.names:
                top = alias.name.partition(".")[0]
                yield (alias.asname, alias.name) if alias.asname else (top, top)
        elif isinstance(node, ast.ImportFrom):
            source = resolve_name("." * node.level + (node.module or ""), package)
            for alias in node.names:
                yield alias.asname or alias.name, f"{source}.{alias.name}"


@cache
def _parsed(source: bytes, package: str) -> _Module:
    module = _Module()
    tree = ast.parse(source)
    for name, target in _bindings(tree, package):
        module.imports[name].add(target)
    for statement in filter(_has_meaning, tree.body):
        if isinstance(statement, ast.ClassDef):
            shell, methods = _split_class(statement)
            module.define(statement.name, shell)
            for method in methods:
                module.define(f"{statement.name}.{method.name}", method)
        elif not isinstance(statement, ast.Import | ast.ImportFrom):
            for name in _defined_names(statement):
                module.define(name, statement)
    return module


class JudgingCode:
    """Follows names through the code of the packages in `folders`."""

    def __init__(self, folders: Sequence[Path]):
        self._folders = folders
        self._module = cache(self._read)

    def _read(self, name: str) -> _Module | None:
        stem = name.replace(".", "/")
        for folder in self._folders:
            for file, package in ((f"{stem}/__init__.py", name), (f"{stem}.py", name.rpartition(".")[0])):
                if (folder / file).is_file():
                    return _parsed((folder / file).read_bytes(), package)
        return None

    def _follow(self, dotted: str, found: dict[str, str]) -> Iterator[str]:
        """Adds what the name stands for to `found`, and yields the names that this leads to."""
        place, *rest = dotted.split(".")
        module = self._module(place)
        while module and rest and rest[0]:
            inner = self._module(f"{place}.{rest[0]}")
            if inner is None:
                break
            # A package may have a function and a module of one name.
            yield from self._member(place, module, rest[:1], found)
            place = f"{place}.{rest.pop(0)}"
            module = inner
        if module and rest:
            yield from self._member(place, module, rest, found)
        elif module:
            # A module that is passed around may be asked for any of its names.
            yield from (f"{place}.{name}" for name in module.meanings)

    def _member(self, place: str, module: _Module, path: list[str], found: dict[str, str]) -> Iterator[str]:
        name, *attributes = path
        if name in module.meanings and f"{place}:{name}" not in found:
            found[f"{place}:{name}"] = module.meanings[name]
            yield f"{place}."
            for used in module.uses[name]:
                first = used.partition(".")[0]
                if used.startswith(":"):
                    yield used[1:]
                elif used.startswith("."):
                    yield used
                elif first in module.meanings or first in module.imports or "*" in module.imports:
                    yield f"{place}.{used}"
        for target in module.imports.get(name, ()):
            if target != f"{place}.{name}":
                found[f"{place}:{name} is {target}"] = ""
                yield ".".join([target, *attributes])
        for target in module.imports.get("*", ()):
            yield target.removesuffix("*") + ".".join(path)

    def _read_methods(self, attributes: set[str], found: dict[str, str]) -> Iterator[str]:
        """Adds the found classes' methods that `attributes` name, and yields the names that they lead to."""
        for place in {key.partition(":")[0] for key in found}:
            module = self._module(place)
            assert module is not None
            for name in module.meanings:
                owner, dot, method = name.partition(".")
                if dot and f"{place}:{owner}" in found and f".{method}" in attributes:
                    yield from self._member(place, module, [name], found)

    def reached(self, names: Iterable[str]) -> dict[str, str]:
        """The meaning of every definition and import that these dotted names lead to."""
        found: dict[str, str] = {}
        seen: set[str] = set()
        waiting = list(names)
        while waiting:
            name = waiting.pop()
            if name not in seen and not f"{name}.".startswith(_NOT_JUDGING):
                seen.add(name)
                if not name.startswith("."):
                    waiting += self._follow(name, found)
            if not waiting:
                waiting += self._read_methods(seen, found)
        return found

    def digest(self, names: Iterable[str]) -> str:
        return hashlib.sha256(ascii(sorted(self.reached(names).items())).encode()).hexdigest()
