"""Divides a module's tensors into trainable parameters, which lie in prl's flat buffer, and constants.

Constants are the frozen parameters and the buffers. They travel and are stored as their raw bytes, one after the other.
"""

from __future__ import annotations

import zlib
from typing import Any

import numpy as np
import torch

from prl.env_host.errors import ContractError


def _bytes_of(tensor: torch.Tensor) -> bytes:
    if tensor.numel() == 0:
        return b""
    flat = torch.empty(tensor.numel(), dtype=tensor.dtype)
    flat.copy_(tensor.detach().reshape(-1))
    return flat.view(torch.uint8).numpy().tobytes()


def _byte_count(tensor: torch.Tensor) -> int:
    return tensor.numel() * tensor.element_size()


def _is_dense(tensor: Any) -> bool:
    return isinstance(tensor, torch.Tensor) and tensor.layout == torch.strided and not tensor.is_quantized


def checksums(module: torch.nn.Module) -> dict[str, int]:
    """The CRC-32 of each tensor of the state dict that already has values."""
    return {
        name: zlib.crc32(_bytes_of(tensor))
        for name, tensor in module.state_dict(keep_vars=True).items()
        if _is_dense(tensor) and not torch.nn.parameter.is_lazy(tensor) and tensor.numel() > 0
    }


def _check_trainable(parameters: dict[str, torch.Tensor]) -> None:
    names_by_address: dict[int, str] = {}
    for name, parameter in parameters.items():
        first = names_by_address.setdefault(parameter.data_ptr(), name)
        if first != name and parameter.numel() > 0:
            raise ContractError(
                f"its parameters {first} and {name} share memory: tie them by assigning one Parameter to both places"
            )
    if not any(parameter.numel() for parameter in parameters.values()):
        raise ContractError("it has no trainable parameter")


class State:
    """`entries` describes every tensor for the policy file: see runner/io/stored_module.hpp."""

    def __init__(self, module: torch.nn.Module) -> None:
        trainable: dict[str, Any] = {name: each for name, each in module.named_parameters() if each.requires_grad}
        _check_trainable(trainable)
        self.trainable: list[torch.Tensor] = list(trainable.values())
        self.parameter_count = 0
        self.constant_bytes = 0
        self.entries: list[dict[str, Any]] = []
        self._constants: dict[str, torch.Tensor] = {}
        self._offsets: dict[int, int] = {}
        self._first_names: dict[int, str] = {}
        for parameter in self.trainable:
            self._offsets[id(parameter)] = self.parameter_count
            self.parameter_count += parameter.numel()
        self._trainable_ids = set(self._offsets)
        saved = module.state_dict(keep_vars=True)
        for name, tensor in saved.items():
            self._add(name, tensor)
        for name, tensor in module.named_buffers():
            if name not in saved:
                self._add(name, tensor)
                self.entries[-1]["persistent"] = False

    def _add(self, name: str, tensor: Any) -> None:
        if not _is_dense(tensor):
            raise ContractError(f"its state has {name}, which is no dense tensor, so prl cannot store it")
        if id(tensor) not in self._offsets:
            self._offsets[id(tensor)] = self.constant_bytes
            self._constants[name] = tensor
            self.constant_bytes += _byte_count(tensor)
        entry = {
            "name": name,
            "shape": list(tensor.shape),
            "dtype": str(tensor.dtype).removeprefix("torch."),
            "trainable": id(tensor) in self._trainable_ids,
            "offset": self._offsets[id(tensor)],
        }
        first_name = self._first_names.setdefault(id(tensor), name)
        if first_name != name:
            entry["tied_to"] = first_name
        self.entries.append(entry)

    def matrices(self) -> list[tuple[int, int, int]]:
        """The offset, rows and columns of each trainable tensor with several axes, which PowerSGD compresses."""
        return [
            (self._offsets[id(each)], len(each), each.numel() // len(each))
            for each in self.trainable
            if each.dim() > 1 and each.numel() > 0
        ]

    def flat_parameters(self) -> torch.Tensor:
        return torch.cat([parameter.detach().reshape(-1) for parameter in self.trainable])

    def bind(self, parameters: torch.Tensor, gradient: torch.Tensor) -> None:
        """Makes the trainable parameters and their gradients views of two flat tensors."""
        for parameter in self.trainable:
            begin = self._offsets[id(parameter)]
            end = begin + parameter.numel()
            parameter.data = parameters[begin:end].view(parameter.shape)
            parameter.grad = gradient[begin:end].view(parameter.shape)

    def constants(self) -> dict[str, bytes]:
        return {name: _bytes_of(tensor) for name, tensor in self._constants.items()}

    def load_constants(self, constants: bytes) -> None:
        if len(constants) != self.constant_bytes:
            raise ContractError("the stored frozen parameters and buffers do not have the size of its own")
        for tensor in self._constants.values():
            begin = self._offsets[id(tensor)]
            wanted = constants[begin : begin + _byte_count(tensor)]
            if wanted == _bytes_of(tensor):
                continue
            loaded = torch.from_numpy(np.frombuffer(wanted, np.uint8).copy()).view(tensor.dtype).reshape(tensor.shape)
            # The tensor keeps its strides, which decide what kernels compute with it.
            tensor.data = torch.empty_like(tensor).copy_(loaded)
