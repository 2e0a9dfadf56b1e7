"""The meaning of the code that some functions reach, as a digest.

It follows names through imports, one top-level definition at a time. So a function that only makes a table does not
count, although its module also judges. A class counts whole. Nothing is imported or run.
"""

from __future__ import annotations

import ast
import hashlib
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from importlib.util import resolve_name
from pathlib import Path
from typing import Any

# Judging code reaches these, but they only present results, or start runs and keep their files.
_NOT_JUDGING = (
    "plots.render.",
    "plots.archive.",
    "experiments.running.",
    "experiments.machine.",
    "experiments.freeze.",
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
    """Adds the names that it reads to `used`. Unlike ast.dump, it gives the same text in every version of Python."""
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


@dataclass
class _Module:
    """By top-level name. The empty name has the statements that define nothing, and "*" the imports of everything."""

    meanings: dict[str, str] = field(default_factory=lambda: defaultdict(str))
    uses: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    imports: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))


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
        if not isinstance(statement, ast.Import | ast.ImportFrom):
            for name in _defined_names(statement):
                module.meanings[name] += _meaning(statement, module.uses[name])
    return module


class JudgingCode:
    """The code of the packages in `folders`."""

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
                elif first in module.meanings or first in module.imports or "*" in module.imports:
                    yield f"{place}.{used}"
        for target in module.imports.get(name, ()):
            if target != f"{place}.{name}":
                found[f"{place}:{name} is {target}"] = ""
                yield ".".join([target, *attributes])
        for target in module.imports.get("*", ()):
            yield target.removesuffix("*") + ".".join(path)

    def reached(self, names: Iterable[str]) -> dict[str, str]:
        """The meaning of every definition and import that these dotted names lead to."""
        found: dict[str, str] = {}
        seen: set[str] = set()
        waiting = list(names)
        while waiting:
            name = waiting.pop()
            if name not in seen and not f"{name}.".startswith(_NOT_JUDGING):
                seen.add(name)
                waiting += self._follow(name, found)
        return found

    def digest(self, names: Iterable[str]) -> str:
        return hashlib.sha256(ascii(sorted(self.reached(names).items())).encode()).hexdigest()
