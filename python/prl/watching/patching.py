"""Replaces functions of libraries as they are imported."""

from __future__ import annotations

import functools
import importlib.util
import inspect
import sys
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from typing import Any

Function = Callable[..., Any]
Wrap = Callable[[Function], Function]


class _Imports:
    def __init__(self) -> None:
        self.hooks: dict[str, list[Function]] = {}
        self._finding: set[str] = set()

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        if name not in self.hooks or name in self._finding:
            return None
        self._finding.add(name)
        try:
            spec: Any = importlib.util.find_spec(name)
        finally:
            self._finding.remove(name)
        if spec is None or not hasattr(spec.loader, "exec_module"):
            return None
        execute = spec.loader.exec_module

        def execute_and_hook(module: Any) -> None:
            execute(module)
            for hook in self.hooks.get(module.__name__, ()):
                hook(module)

        spec.loader.exec_module = execute_and_hook
        found: ModuleSpec = spec
        return found


_IMPORTS = _Imports()


def on_import(path: str, hook: Function) -> None:
    """Calls `hook` with the object at MODULE:NAME.NAME once that module is imported, if this version of it has one."""
    module, _, names = path.partition(":")

    def find(found: Any) -> None:
        for name in filter(None, names.split(".")):
            found = getattr(found, name, None)
        if found is not None:
            hook(found)

    _IMPORTS.hooks.setdefault(module, []).append(find)
    if _IMPORTS not in sys.meta_path:
        sys.meta_path.insert(0, _IMPORTS)


def replace(owner: Any, name: str, wrap: Wrap) -> None:
    """Wraps a function of a class or module, unless it is already wrapped, as an inherited method may be."""
    original = inspect.getattr_static(owner, name, None)
    if (inspect.isfunction(original) or inspect.isbuiltin(original)) and not hasattr(original, "prl_hook"):
        hooked: Any = functools.wraps(original)(wrap(original))
        hooked.prl_hook = True
        setattr(owner, name, hooked)


def replace_on_import(path: str, name: str, wrap: Wrap) -> None:
    on_import(path, lambda owner: replace(owner, name, wrap))


def each_subclass(base: Any, visit: Function) -> None:
    """Calls `visit` with `base` and with all its present and future subclasses."""
    own = base.__dict__.get("__init_subclass__")

    def on_subclass(subclass: Any, /, **keywords: Any) -> None:
        (own.__get__(None, subclass) if own else super(base, subclass).__init_subclass__)(**keywords)
        visit(subclass)

    classes = [base]
    for known in classes:
        visit(known)
        classes += type.__subclasses__(known)
    base.__init_subclass__ = classmethod(on_subclass)


def with_keywords(**forced: Any) -> Wrap:
    return lambda original: lambda *arguments, **keywords: original(*arguments, **{**keywords, **forced})
