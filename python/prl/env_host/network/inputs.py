"""Turns rows of observations (core/rollouts/observation_fields.hpp) into the tensors that a module's forward() takes.

Images and other arrays become float32 in their space's shape, and are not scaled. Discrete and MultiDiscrete values
become int64. Every tensor is a new one, so its alignment is always the same and the module may keep or change it.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray

from prl.env_host.images import image_in
from prl.env_host.network.spaces import Header, in_order_of_space, nested, parts_of, space_of_part

Reader = Callable[[], Any]
Rows = NDArray[np.float32]


def _dict_reader(readers: list[tuple[Any, Reader]]) -> Reader:
    return lambda: {key: read() for key, read in readers}


def _tuple_reader(readers: list[Reader]) -> Reader:
    return lambda: tuple(read() for read in readers)


def _choices_reader(part: dict[str, Any], columns: Rows, device: torch.device) -> Reader:
    groups = torch.split(torch.from_numpy(columns), part["counts"], 1)
    start = torch.tensor(part["start"])
    shape = (len(columns), *part["shape"])

    def read() -> torch.Tensor:
        indices = torch.stack([group.argmax(1) for group in groups], 1)
        return (indices + start).reshape(shape).to(device)

    return read


def _array_of(part: dict[str, Any], space: Any, columns: Rows) -> NDArray[Any]:
    """A view of a part's columns in the shape of its space."""
    image = image_in(space)
    if image and part["kind"] == "image":
        return image.view(columns)
    return columns.reshape(len(columns), *space.shape)


def _random_values(space: Any, rows: int, generator: Any, reach: int = 1) -> NDArray[Any]:
    """Values from -reach to reach, moved into the space's bounds, which may be too wide to compute with."""
    low = np.asarray(getattr(space, "low", 0), np.float64)
    high = np.asarray(getattr(space, "high", 1), np.float64)
    low = np.maximum(low, np.minimum(high, reach) - 2 * reach)
    high = np.minimum(high, low + 2 * reach)
    values: NDArray[Any] = generator.uniform(low, high, (rows, *space.shape))
    return values if space.dtype.kind == "f" else np.rint(values)


class Inputs:
    def __init__(self, header: Header, device: torch.device) -> None:
        self.size: int = header["observation_size"]
        self._parts = parts_of(header)
        self._spaces = [space_of_part(part) for part in self._parts]
        self._device = device

    def _columns(self, rows: Rows) -> Iterator[tuple[dict[str, Any], Any, Rows]]:
        begin = 0
        for part, space in zip(self._parts, self._spaces):
            yield part, space, rows[:, begin : begin + part["size"]]
            begin += part["size"]

    def _part_reader(self, part: dict[str, Any], space: Any, columns: Rows) -> Reader:
        if part["kind"] == "one_hot":
            return _choices_reader(part, columns, self._device)
        view = torch.from_numpy(_array_of(part, space, columns))
        if view.is_contiguous() and view.dtype == torch.float32 and self._device.type == "cpu":
            return view.clone
        if view.dtype == torch.uint8 and self._device.type != "cpu":
            # An image crosses as bytes, and becomes floats on the GPU.
            return lambda: view.to(self._device).to(torch.float32, memory_format=torch.contiguous_format)
        return functools.partial(view.to, self._device, torch.float32, copy=True, memory_format=torch.contiguous_format)

    def reader(self, rows: Rows) -> Reader:
        """A function that gives what `rows` hold at the time of its call."""
        readers = [self._part_reader(*each) for each in self._columns(rows)]
        read: Reader = nested(in_order_of_space(self._parts, readers), _dict_reader, _tuple_reader)
        return read

    def _drawn_rows(self, count: int, integers: Callable[..., Any], values_of: Callable[[Any], Any]) -> Rows:
        rows = np.zeros((count, self.size), np.float32)
        for part, space, columns in self._columns(rows):
            if part["kind"] == "one_hot":
                first = np.cumsum(part["counts"]) - part["counts"]
                chosen = integers(part["counts"], size=(count, len(first)))
                np.put_along_axis(columns, first + chosen, 1, 1)
            elif part["kind"] == "image":
                _array_of(part, space, columns)[...] = integers(256, size=(count, *space.shape))
            else:
                _array_of(part, space, columns)[...] = values_of(space)
        return rows

    def random_rows(self, count: int, generator: np.random.Generator) -> Rows:
        return self._drawn_rows(count, generator.integers, lambda space: _random_values(space, count, generator))

    def fixed_rows(self, count: int, reach: int) -> Rows:
        """Rows that are the same with every version of NumPy."""
        generator = np.random.RandomState(reach)

        def values_of(space: Any) -> NDArray[Any]:
            values = _random_values(space, count, generator, reach)
            if reach > 1 and space.dtype.kind == "f":
                # Every other row has whole numbers, since a Box of floats may hold codes or a mask.
                values[::2] = np.clip(np.rint(values[::2]), space.low, space.high)
            return values

        return self._drawn_rows(count, generator.randint, values_of)

    def nudged(self, rows: Rows, share: float) -> Rows:
        """A copy whose real values are lower by this share. They keep their whole part, which may be a code."""
        rows = rows.copy()
        for part, space, columns in self._columns(rows):
            if space.dtype.kind == "f":
                values = _array_of(part, space, columns)
                values[...] = np.maximum(values - share * np.abs(values), np.maximum(np.floor(values), space.low))
        return rows
