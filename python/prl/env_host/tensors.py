"""Copies the tensors that a simulator on a GPU returns to the host, since NumPy cannot read them where they are."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def _is_tensor(value: Any) -> bool:
    return hasattr(value, "detach") and hasattr(value, "cpu")


def host_array(value: Any) -> Any:
    """A tensor as an array, and any other value as it is."""
    return value.detach().cpu().numpy() if _is_tensor(value) else value


def holds_tensor(value: Any) -> bool:
    if isinstance(value, Mapping):
        return any(map(holds_tensor, value.values()))
    if isinstance(value, (tuple, list)):
        return any(map(holds_tensor, value))
    return _is_tensor(value)


def on_host(value: Any) -> Any:
    """The value with arrays in place of its tensors, also within dictionaries, tuples and lists."""
    if not holds_tensor(value):
        return value
    if isinstance(value, Mapping):
        return {key: on_host(entry) for key, entry in value.items()}
    if isinstance(value, tuple):
        return tuple(map(on_host, value))
    if isinstance(value, list):
        return list(map(on_host, value))
    return host_array(value)
