"""Holds what a module's forward() returns to the contract, and matches it with prl's rows of heads and values."""

from __future__ import annotations

from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray

from prl.env_host.errors import ContractError
from prl.env_host.network.spaces import Header

# One of the module's outputs, and prl's rows for it in the same shape.
Match = tuple[torch.Tensor, torch.Tensor]


def _text_of(result: Any) -> str:
    if isinstance(result, (tuple, list)):
        return f"{len(result)} values"
    return "one tensor" if isinstance(result, torch.Tensor) else f"a {type(result).__name__}"


class _Target:
    """prl's rows for one output, viewed in each shape that the output may have."""

    def __init__(self, name: str, rows: NDArray[np.float32], other_shapes: list[tuple[int, ...]]) -> None:
        self._name = name
        self._shape = rows.shape
        self._views = {shape: torch.from_numpy(rows).view(shape) for shape in (rows.shape, *other_shapes)}

    def match(self, output: Any) -> Match:
        if not isinstance(output, torch.Tensor):
            raise ContractError(f"forward() returned a {type(output).__name__} as its {self._name}: return a tensor")
        view = self._views.get(output.shape)
        if view is None:
            raise ContractError(
                f"forward() returned {self._name} of shape {list(output.shape)} for a batch of {self._shape[0]}: "
                f"return the shape {list(self._shape)}"
            )
        if output.dtype is not torch.float32:
            raise ContractError(f"forward() returned {self._name} of {output.dtype}: return torch.float32")
        return output, view


class Outputs:
    def __init__(self, header: Header, heads: NDArray[np.float32], values: NDArray[np.float32]) -> None:
        rows = len(heads)
        self._has_values = not header["action_values"]
        shapes_of_heads = []
        if header["action_values"]:
            self._name = "action values"
        elif header["discrete"]:
            self._name = "logits"
        else:
            self._name = "means"
            if header.get("action_space"):
                shapes_of_heads.append((rows, *header["action_space"]["shape"]))
        shapes_of_values: list[tuple[int, ...]] = [(rows, 1)]
        if rows == 1:
            shapes_of_values.append(())  # what squeeze() leaves
        self._heads = _Target(self._name, heads, shapes_of_heads)
        self._values = _Target("values", values, shapes_of_values)

    def match(self, result: Any) -> tuple[Match, ...]:
        if not self._has_values:
            if isinstance(result, (tuple, list)):
                raise ContractError(f"forward() returned {_text_of(result)}: for dqn, return the action values alone")
            return (self._heads.match(result),)
        if not isinstance(result, (tuple, list)) or len(result) != 2:
            raise ContractError(f"forward() returned {_text_of(result)}: return ({self._name}, values)")
        return self._heads.match(result[0]), self._values.match(result[1])
