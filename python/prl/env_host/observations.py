"""Writes observations into float32 rows, laid out as gymnasium.spaces.flatten does, and checks their shapes.

flatten itself is slower, and lets a transposed array or a negative index pass.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.errors import ContractError, OutsideSpaceError
from prl.env_host.precision import PrecisionWatch
from prl.env_host.tensors import host_array
from prl.errors import MEASURE_OWN_TRAINER

Writer = Callable[[Any], None]
# Larger values overflow in training (envs/runtime/simulator_vector_env.cpp).
LARGEST_USABLE = 1e17


def flat_size(space: Any) -> int:
    try:
        return int(spaces.flatdim(space))
    except (ValueError, NotImplementedError):
        raise ContractError(
            f"the observation space {space} is not supported: Gymnasium cannot flatten it to a fixed size; "
            f"convert it in a gymnasium.ObservationWrapper, or {MEASURE_OWN_TRAINER}"
        ) from None


def mismatch(name: str, value: Any, space: Any) -> ContractError:
    return OutsideSpaceError(f"{name} is {' '.join(repr(value).split())[:200]}, which is not in its space {space}")


def _array_writer(space: Any, row: NDArray[np.float32], name: str) -> Writer:
    shape = space.shape
    target = row.reshape(shape)
    scalar_fits = shape == (1,)
    watch = PrecisionWatch(name) if space.dtype.itemsize > row.itemsize else None

    def write(value: Any) -> None:
        if value is None:  # NumPy would turn it into NaN
            raise mismatch(name, value, space)
        try:
            array = value if type(value) is np.ndarray else np.asarray(host_array(value), dtype=space.dtype)
            if array.shape != shape and not (scalar_fits and array.ndim == 0):
                raise ContractError(f"{name} has shape {array.shape}, but its space has shape {shape}")
            target[...] = array
        except (TypeError, ValueError):
            raise mismatch(name, value, space) from None
        if watch and watch.left:
            watch.see(array)

    return write


def _one_hot_writer(space: Any, row: NDArray[np.float32], name: str) -> Writer:
    start, count = int(space.start), int(space.n)

    def write(value: Any) -> None:
        try:
            number = int(value)
        except (TypeError, ValueError, OverflowError):
            raise mismatch(name, value, space) from None
        if number != value or not 0 <= number - start < count:
            raise mismatch(name, value, space)
        row.fill(0)
        row[number - start] = 1

    return write


def _many_hot_writer(space: Any, row: NDArray[np.float32], name: str) -> Writer:
    counts = space.nvec.astype(np.int64)
    starts = space.start.astype(np.int64)
    offsets = np.cumsum(counts).reshape(counts.shape) - counts

    def write(value: Any) -> None:
        array = np.asarray(host_array(value))
        if array.shape != counts.shape or array.dtype.kind not in "biuf":
            raise mismatch(name, value, space)
        indices = array - starts
        if not ((indices >= 0) & (indices < counts) & (indices % 1 == 0)).all():
            raise mismatch(name, value, space)
        row.fill(0)
        row[offsets + indices.astype(np.int64)] = 1

    return write


def _composite_writer(parts: Mapping[Any, Any], row: NDArray[np.float32], name: str) -> Writer:
    writers = []
    for key, part in parts.items():
        size = flat_size(part)
        writers.append((key, writer_of(part, row[:size], f"{name}[{key!r}]")))
        row = row[size:]

    def write(value: Any) -> None:
        for key, write_part in writers:
            try:
                part = value[key]
            except (LookupError, TypeError):
                raise ContractError(f"{name} has no entry {key!r}, which its space has") from None
            write_part(part)

    return write


def writer_of(space: Any, row: NDArray[np.float32], name: str = "the observation") -> Writer:
    """A function that copies one value of `space` into `row`. It raises ContractError if the value does not fit."""
    # Types are compared exactly, since a subclass may have registered its own way to flatten.
    if type(space) in (spaces.Box, spaces.MultiBinary):
        return _array_writer(space, row, name)
    if type(space) is spaces.Discrete:
        return _one_hot_writer(space, row, name)
    if type(space) is spaces.MultiDiscrete:
        return _many_hot_writer(space, row, name)
    if type(space) is spaces.Dict:
        return _composite_writer(space.spaces, row, name)
    if type(space) is spaces.Tuple:
        return _composite_writer(dict(enumerate(space.spaces)), row, name)
    write_flat = _array_writer(spaces.Box(-np.inf, np.inf, row.shape), row, f"{name}, flattened,")
    return lambda value: write_flat(spaces.flatten(space, value))
