"""Which observations are images, and how their bytes lie in a row (core/rollouts/image_shape.hpp)."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.errors import ContractError
from prl.env_host.observations import Writer
from prl.env_host.tensors import host_array


@dataclass(frozen=True)
class Image:
    shape: tuple[int, ...]
    channels_last: bool
    stack: int = 1  # frames in an observation, of which one is new in each step

    @property
    def floats(self) -> int:
        return (math.prod(self.shape) + 3) // 4

    def view(self, rows: NDArray[np.float32]) -> NDArray[np.uint8]:
        """A view of one row or several as pixels in the environment's shape."""
        pixels, shape = rows.view(np.uint8)[..., : math.prod(self.shape)], self.shape
        if not self.channels_last:
            return pixels.reshape(*rows.shape[:-1], *shape)
        return np.moveaxis(pixels.reshape(*rows.shape[:-1], *shape[:-3], shape[-1], *shape[-3:-1]), -3, -1)

    def writer(self, row: NDArray[np.float32], name: str = "the observation") -> Writer:
        target = self.view(row)

        def write(value: Any) -> None:
            array = np.asarray(host_array(value))
            if array.shape != self.shape:
                raise ContractError(f"{name} has shape {array.shape}, but its space has shape {self.shape}")
            if array.dtype != np.uint8 and not _are_bytes(array):
                raise ContractError(f"{name} is {array.dtype} with values outside its uint8 space")
            target[...] = array

        return write


def _are_bytes(array: NDArray[Any]) -> bool:
    return array.dtype.kind in "biuf" and bool((np.clip(np.rint(array), 0, 255) == array).all())


def image_in(space: Any, stack: int = 1) -> Image | None:
    """The Image of a uint8 Box from 0 to 255 with 2 to 4 axes, else None. A shortest last axis holds the channels."""
    if type(space) is not spaces.Box or space.dtype != np.uint8 or not 2 <= len(space.shape) <= 4:
        return None
    if space.low.size == 0 or space.low.any() or (space.high != 255).any():
        return None
    shape = tuple(map(int, space.shape))
    last = len(shape) > 2 and shape[-1] < min(shape[-3:-1])
    channels = math.prod(shape) // math.prod(shape[-3:-1] if last else shape[-2:])
    return Image(shape, last, stack if channels % stack == 0 else 1)


def stack_of(environment: Any) -> int:
    try:
        stack = getattr(environment, "get_wrapper_attr", lambda name: getattr(environment, name))("stack_size")
    except AttributeError:
        return 1
    return stack if isinstance(stack, int) and stack > 0 else 1
