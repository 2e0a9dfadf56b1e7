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


def flat_mask(mask: Any, keys: Sequence[Any] | None = None) -> NDArray[Any]:
    """Of one mask that is flat already or has a part for each action. `keys` is the order of a Dict action space."""
    if isinstance(mask, Mapping):
        mask = [mask[key] for key in keys or mask]
    if isinstance(mask, (tuple, list)) and not np.isscalar(mask[0]):
        return np.concatenate([flat_mask(part) for part in mask])
    return np.asarray(mask).ravel()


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
