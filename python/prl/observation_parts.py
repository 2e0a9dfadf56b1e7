"""Turns a Dict or Tuple observation into what a policy's network takes, as env_host/fields.py does in training."""

from __future__ import annotations

import functools
import operator
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from prl.errors import Error

MASK_KEYS = ("action_mask", "action_masks")


def entry_at(nested: Any, path: Sequence[Any]) -> Any:
    return functools.reduce(operator.getitem, path, nested)


def flat_mask(mask: Any, keys: Sequence[Any] | None = None, batch: tuple[int, ...] = ()) -> NDArray[Any]:
    """Flattens a mask that may have a part for each action. `keys` is the order of a Dict action space."""
    if isinstance(mask, Mapping):
        mask = tuple(mask[key] for key in keys or mask)
    if isinstance(mask, tuple if batch else (tuple, list)) and not np.isscalar(mask[0]):
        return np.concatenate([flat_mask(part, None, batch) for part in mask], -1)
    return np.asarray(mask).reshape(*batch, -1)


def is_in_parts(parts: Sequence[dict[str, Any]], observation: Any) -> bool:
    """Whether the observation is a member of the space or a batch of them, and not flattened already."""
    first, size = parts[0], sum(part["size"] for part in parts)
    if first["path"]:
        if not isinstance(observation, tuple) or len(observation) != size:
            return isinstance(observation, (Mapping, tuple))
        return not all(map(np.isscalar, observation))
    if first["kind"] == "other":
        return isinstance(observation, (Mapping, tuple, str)) or np.shape(observation)[-1:] != (size,)
    shape, own = tuple(np.shape(observation)), tuple(first["shape"])
    if first["kind"] == "one_hot":
        array = np.asarray(observation)
        is_hot = np.isin(array, (0, 1)).all() and (np.atleast_1d(array).sum(-1) == len(first["counts"])).all()
        return shape[-1:] != (size,) or not (array.dtype.kind == "f" or is_hot)
    return shape[-1:] != (size,) or (len(own) > 1 and shape[-len(own) :] == own)


def _values(part: dict[str, Any], observation: Any, space: Any) -> NDArray[Any]:
    name = "the observation" + "".join(f"[{key!r}]" for key in part["path"])
    try:
        value = entry_at(observation, part["path"])
    except (LookupError, TypeError):
        raise Error(f"the policy needs {name}") from None
    if part["kind"] == "other":
        if space is None:
            raise Error(f"only its space can flatten {name}: see load_policy's env")
        from gymnasium import spaces

        return np.asarray(spaces.flatten(entry_at(space, part["path"]), value))
    array, shape = np.asarray(value), tuple(part["shape"])
    batch = array.shape[: array.ndim - len(shape)]
    if array.shape != batch + shape:
        raise Error(f"{name} has shape {array.shape}, and the policy takes {shape}")
    if part["kind"] == "image":
        return array
    flat = array.reshape(*batch, int(np.prod(shape)))
    if part["kind"] == "values":
        return flat
    numbers = [start + np.arange(count) for start, count in zip(part["start"], part["counts"], strict=True)]
    hot: NDArray[Any] = np.repeat(flat, part["counts"], -1) == np.concatenate(numbers)
    if (hot.sum(-1) != len(numbers)).any():
        raise Error(f"{name} is not in its space")
    return hot


def split(parts: Sequence[dict[str, Any]], observation: Any, space: Any = None) -> list[NDArray[np.float32]]:
    """The images, and then the vector if there is one. The observation may be a batch, with arrays as its entries."""
    values = [(part["kind"], _values(part, observation, space).astype(np.float32)) for part in parts]
    vector = [array for kind, array in values if kind != "image"]
    return [array for kind, array in values if kind == "image"] + ([np.concatenate(vector, -1)] if vector else [])
