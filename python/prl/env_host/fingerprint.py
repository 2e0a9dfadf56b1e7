"""Compares a value in one interpreter with a value in another."""

from __future__ import annotations

import hashlib
import io
import os
import re
import sys
import sysconfig
from collections import deque
from enum import Enum
from functools import partial
from pathlib import PurePath
from types import FunctionType
from typing import Any

from prl.env_host.network_state import as_network, hooks_of, is_network, settings_of

_INSTALLED = (sysconfig.get_path("stdlib"), os.path.dirname(os.path.dirname(__file__)))
# The objects of these types and modules show their whole value in repr().
_PLAIN = (str, bytes, bytearray, int, float, complex, range, slice, type(None), Enum, PurePath)
_PLAIN_MODULES = ("datetime", "decimal", "fractions", "gymnasium.spaces")
_ARRAY_MODULES = ("numpy", "pandas", "torch", "jax")


def is_installed(file: str) -> bool:
    return file.startswith(_INSTALLED) or re.search(r"/(site|dist)-packages/", file) is not None


class Fingerprint:
    """`digest` is the same for equal values. Of a library's object, such as a generator, it covers only the type.

    `is_complete` says that the value contains no such object, and `has_run` that it contains an environment or a log.
    The digest omits the weights of PyTorch's networks. `networks` has those, under keys that equal values share.
    """

    def __init__(self, value: Any) -> None:
        self.is_complete = True
        self.has_run = False
        self.networks: dict[tuple[int, str], Any] = {}
        self._visited = 0
        self._hash = hashlib.sha256()
        self._ancestors: set[int] = set()
        try:
            self._add(value)
        except Exception:  # any object may be there
            self.is_complete = False
            self._hash = hashlib.sha256()  # how far it got may depend on the depth of the stack
        self.digest = self._hash.digest()

    @staticmethod
    def has_fields(value: Any) -> bool:
        """Whether the object is a record of settings or of the user's own class, and no environment."""
        kind = type(value)
        if issubclass(kind, (*_PLAIN, tuple)) or hasattr(kind, "step"):
            return False
        file = getattr(sys.modules.get(kind.__module__), "__file__", None)
        is_own = kind.__module__ == "__main__" or (file is not None and not is_installed(file))
        return is_own or hasattr(kind, "__dataclass_fields__") or kind.__name__.endswith(("Namespace", "Config"))

    def _add(self, value: Any) -> None:
        if id(value) in self._ancestors:
            return
        self._ancestors.add(id(value))
        self._visited += 1
        text, parts = self._split(value)
        self._hash.update(f"{type(value).__name__}({text}".encode(errors="backslashreplace"))
        for part in parts:
            self._add(part)
        self._hash.update(b")")
        self._ancestors.remove(id(value))

    def _split(self, value: Any) -> tuple[str, Any]:
        """A text for the value itself, and the values that it contains."""
        kind = type(value)
        if issubclass(kind, _PLAIN) or kind.__module__.startswith(_PLAIN_MODULES):
            return repr(value), ()
        if issubclass(kind, type):
            return value.__qualname__, ()
        if kind is FunctionType:
            place = f"{value.__code__.co_name}:{value.__code__.co_firstlineno}"
            if "<locals>" not in value.__qualname__:
                return place, ()  # its closure may hold a decorator's cache
            return place, [value.__defaults__, *(cell.cell_contents for cell in value.__closure__ or ())]
        if kind is partial:
            return "", [value.func, value.args, value.keywords]
        if issubclass(kind, dict):
            return "", value.items()
        if issubclass(kind, (list, tuple, deque)):
            return "", value
        if issubclass(kind, (set, frozenset)):
            return "", sorted(Fingerprint(item).digest for item in value)
        if (network := as_network(value)) is not None:
            self.networks[self._visited, ""] = network
            return f"{value.dtype}{value.shape}", ()
        if hasattr(kind, "__array__") and kind.__module__.startswith(_ARRAY_MODULES):
            array = value.__array__()
            if array.dtype.hasobject:
                return "", array.tolist()
            return f"{array.dtype}{array.shape}{hashlib.sha256(array.tobytes()).hexdigest()}", ()
        if is_network(value):
            self.networks[self._visited, ""] = value
            return str(hooks_of(value)), [settings_of(value)] if self.has_fields(value) else ()
        if self.has_fields(value):
            slots = [getattr(value, name, None) for name in getattr(kind, "__slots__", ())]
            return "", [getattr(value, "__dict__", None), slots]
        if callable(value) and hasattr(value, "__name__"):
            return value.__name__, ()  # a compiled function, or a method
        self.is_complete = False
        if hasattr(kind, "step") or (issubclass(kind, io.IOBase) and (value.closed or value.writable())):
            self.has_run = True
        # A library's agent holds its networks as fields.
        fields = getattr(value, "__dict__", {})
        self.networks.update({(self._visited, name): field for name, field in fields.items() if is_network(field)})
        return "", ()
