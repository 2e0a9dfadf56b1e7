"""Takes a vector environment's batched observations, infos and masks apart."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from gymnasium.vector.utils import batch_space, iterate


class Splitter:
    """Gives the members of a batch of `count` values of `space`."""

    def __init__(self, space: Any, count: int) -> None:
        self._batched = batch_space(space, count)

    def __call__(self, batch: Any) -> list[Any]:
        return list(iterate(self._batched, batch))


def member(batched: Any, i: int) -> Any:
    """Environment i's share of a batched info, which is a dictionary of arrays or a list of dictionaries."""
    if isinstance(batched, Mapping):
        # Gymnasium's entry `_key` says which environments have `key`.
        present = (key for key in batched if f"_{key}" not in batched or batched[f"_{key}"][i])
        return {key: member(batched[key], i) for key in present if not (str(key)[:1] == "_" and key[1:] in batched)}
    if isinstance(batched, tuple) and batched and all(getattr(part, "ndim", 0) > 1 for part in batched):
        return tuple(member(part, i) for part in batched)  # as Gymnasium batches a Tuple
    has_rows = isinstance(batched, (list, tuple)) or getattr(batched, "ndim", 0) > 0
    return batched[i] if has_rows and i < len(batched) else batched
