"""Rebuilds the Gymnasium spaces that a module's factory gets.

A `header` is a policy file's first line, or prl's request, which has the same keys. No environment is needed.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

Header = Mapping[str, Any]
Leaf = tuple[Sequence[Any], Any]  # a path of keys, and what lies at its end


def parts_of(header: Header) -> list[dict[str, Any]]:
    """The observation's parts in the order of a row, as fields.py describes them."""
    if header.get("observation_parts"):
        return list(header["observation_parts"])
    size = header["observation_size"]
    if header.get("image_shape"):
        image = {"kind": "image", "shape": header["image_shape"], "low": 0, "high": 255, "dtype": "uint8"}
        return [{"path": [], "size": size, **image}]
    return [{"path": [], "size": size, "kind": "other"}]


def in_order_of_space(parts: Sequence[Mapping[str, Any]], values: Sequence[Any]) -> list[Leaf]:
    """Pairs each part's path with its value. A row has its images first, and a space has them anywhere."""
    indices = sorted(range(len(parts)), key=lambda index: parts[index].get("place", index))
    return [(parts[index]["path"], values[index]) for index in indices]


def nested(leaves: Sequence[Leaf], make_dict: Callable[[Any], Any], make_tuple: Callable[[Any], Any]) -> Any:
    """Joins leaves into dictionaries, which `make_dict` gets as pairs, and tuples."""
    first_path, first_value = leaves[0]
    if not first_path:
        return first_value
    groups: dict[Any, list[Leaf]] = {}
    for path, value in leaves:
        groups.setdefault(path[0], []).append((path[1:], value))
    members = [nested(group, make_dict, make_tuple) for group in groups.values()]
    if list(groups) == list(range(len(groups))):
        return make_tuple(members)
    return make_dict(list(zip(groups, members)))


def _bounds(known: Any, infinite: float, shape: tuple[int, ...], dtype: np.dtype[Any]) -> NDArray[Any]:
    values = np.array(known, np.float64)
    values = np.where(np.isnan(values), infinite, values)
    if dtype.kind in "iu":
        limits = np.iinfo(dtype)
        # The largest 64-bit integer is no float, and the nearest one would overflow.
        values = np.clip(values, limits.min, np.nextafter(limits.max + 1.0, 0))
    if values.ndim > 0:
        values = values.reshape(shape)
    return np.broadcast_to(values, shape).astype(dtype)


def _box(known: Mapping[str, Any]) -> spaces.Box:
    shape = tuple(known["shape"])
    dtype: Any = np.dtype(known["dtype"])
    low = _bounds(known["low"], -math.inf, shape, dtype)
    high = _bounds(known["high"], math.inf, shape, dtype)
    return spaces.Box(low, high, shape, dtype.type)


def _multi_binary(shape: Sequence[int]) -> spaces.MultiBinary:
    return spaces.MultiBinary(shape[0] if len(shape) == 1 else shape)


def _choices(known: Mapping[str, Any], counts: Sequence[int]) -> spaces.Space[Any]:
    start = known.get("start", [0] * len(counts))
    if not known["shape"]:
        return spaces.Discrete(counts[0], start=start[0])
    return spaces.MultiDiscrete(np.reshape(counts, known["shape"]), start=np.reshape(start, known["shape"]))


def space_of_part(part: Mapping[str, Any]) -> Any:
    if part["kind"] == "other":
        return spaces.Box(-math.inf, math.inf, (part["size"],), np.float32)
    if part["kind"] == "one_hot":
        return _choices(part, part["counts"])
    if "low" in part:
        return _box(part)
    return _multi_binary(part["shape"])


def observation_space_of(header: Header) -> Any:
    parts = parts_of(header)
    leaves = in_order_of_space(parts, [space_of_part(part) for part in parts])
    return nested(leaves, spaces.Dict, spaces.Tuple)


def _action_space(known: Mapping[str, Any], counts: Iterator[int]) -> Any:
    if "parts" in known:
        members = [_action_space(part, counts) for part in known["parts"]]
        if "keys" in known:
            return spaces.Dict(list(zip(known["keys"], members)))
        return spaces.Tuple(members)
    if "low" in known:
        return _box(known)
    taken = list(itertools.islice(counts, math.prod(known["shape"])))
    if known["shape"] and known["dtype"] == "int8" and set(taken) == {2}:
        return _multi_binary(known["shape"])
    return _choices(known, taken)


def action_space_of(header: Header) -> Any:
    size = header["head_size"]
    if header.get("action_space"):
        return _action_space(header["action_space"], iter(header.get("action_counts") or [size]))
    if header["discrete"]:
        return spaces.Discrete(size)
    low, high = header.get("action_bounds", (None, None))
    return _box({"shape": [size], "dtype": "float32", "low": low, "high": high})
