"""Warns of class attributes and global variables that an environment changes while it runs.

The instances in one interpreter share such a variable, and those of other workers do not.
"""

from __future__ import annotations

import itertools
from collections import deque
from collections.abc import Collection, Sequence
from typing import Any

import numpy as np

from prl.env_host.attributes import own_values
from prl.env_host.generator_watch import holders_of
from prl.env_host.warn import Kind, warn

# A look must stay cheap beside large tables, so it compares only their first items and their length.
_MOST_ITEMS = 64
_MOST_NUMBERS = 65536  # of an array
_MOST_DEPTH = 2


def _snapshot(value: Any, module: str, depth: int = 0) -> Any:
    """A copy of the plain data in a value. type() is used since isinstance() would query a proxy object."""
    kind = type(value)
    if kind in (bool, int, str, bytes):
        return value
    if kind in (float, itertools.count) or issubclass(kind, np.generic):
        return repr(value)  # NaN is not equal to itself
    if kind is np.ndarray:
        return value.flat[:_MOST_NUMBERS].tobytes()
    parts: Collection[Any]
    if issubclass(kind, dict):
        parts = dict.values(value)
    elif kind in (list, tuple, set, deque):
        parts = value
    elif kind.__module__ == module and depth == 0 and not hasattr(kind, "step"):
        parts = own_values(value)  # an object of the user's own class, but no environment
    else:
        return None
    first_parts = list(itertools.islice(parts, _MOST_ITEMS if depth < _MOST_DEPTH else 0))
    return len(parts), [_snapshot(part, module, depth + 1) for part in first_parts]


class VariableWatch:
    """Call look() after `next_look` steps, which grows each time."""

    def __init__(self, environments: Sequence[Any]) -> None:
        # What the first steps change is mostly a cache that is filled once, so the first look only takes note.
        self.next_look = 4
        self._environment = environments[0]
        self._before: dict[str, Any] | None = None

    def look(self) -> None:
        self.next_look *= 2
        before = self._before
        self._before = now = self._variables()
        if before is None:
            return
        for name, snapshot in now.items():
            if snapshot != before.get(name):
                warn(
                    Kind.SHARED_VARIABLE,
                    f"{name} changes while the environment runs, and only the instances in one process share it; if "
                    "it affects observations or rewards, results depend on the number of workers: keep it in self",
                )

    def _variables(self) -> dict[str, Any]:
        variables = {}
        for holder, owner, shared in holders_of(self._environment):
            if not shared:
                continue
            # A base class goes by its own name.
            prefix, module = (holder.__name__, holder.__module__) if isinstance(holder, type) else (owner, owner)
            for name, value in list(getattr(holder, "__dict__", {}).items()):
                if not name.startswith("__"):
                    variables[f"{prefix}.{name}"] = _snapshot(value, module)
        return variables
