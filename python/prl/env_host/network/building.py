"""Calls the user's factory under the run's seed, and refuses the kinds of layers that prl cannot train."""

from __future__ import annotations

import contextlib
import os
import random
import sys
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
import torch

from prl.env_host.errors import ContractError
from prl.env_host.loading import find_callable, parse_value
from prl.env_host.network.spaces import Header, action_space_of, observation_space_of
from prl.errors import MEASURE_OWN_TRAINER


def _seed_generators(seed: int) -> None:
    random.seed(seed)
    np.random.seed(seed % 2**32)
    torch.manual_seed(seed)


@contextlib.contextmanager
def seeded(seed: int) -> Iterator[None]:
    """Seeds the global generators, and restores them afterwards for the environments in this interpreter."""
    of_python = random.getstate()
    of_numpy = np.random.get_state(legacy=False)
    of_torch = torch.get_rng_state()
    _seed_generators(seed)
    try:
        yield
    finally:
        random.setstate(of_python)
        np.random.set_state(of_numpy)
        torch.set_rng_state(of_torch)


def _is_kind(layer: torch.nn.Module, name: str) -> bool:
    """Tests for one of PyTorch's base classes that have no public name."""
    return any(kind.__name__ == name for kind in type(layer).__mro__)


def _drops_out(layer: Any) -> bool:
    if isinstance(layer, torch.nn.MultiheadAttention):
        return layer.training and layer.dropout > 0
    return bool(_is_kind(layer, "_DropoutNd") and layer.training and layer.p > 0)


def _why_not(layer: Any) -> str:
    if _drops_out(layer):
        return "has dropout in training mode, so acting and learning would see different policies: set dropout to 0"
    if _is_kind(layer, "_BatchNorm") and (layer.training or layer.running_mean is None):
        return (
            "is batch norm in training mode, so a row's result would depend on its batch: use LayerNorm or GroupNorm, "
            "or call eval() on it if its statistics are pretrained"
        )
    return ""


def make_module(name: str, arguments: Sequence[str], header: Header) -> torch.nn.Module:
    """The module of py:FILE_OR_MODULE:CALLABLE with KEY=VALUE arguments, in the mode that the factory left it in."""
    sys.path.insert(0, os.getcwd())
    factory = find_callable(name.removeprefix("py:"))
    # The import may have seeded the generators or drawn from them, unless an environment had imported the file before.
    _seed_generators(header["seed"])
    keywords = {}
    for argument in arguments:
        key, _, text = argument.partition("=")
        keywords[key] = parse_value(text)
    module = factory(observation_space_of(header), action_space_of(header), **keywords)
    if not isinstance(module, torch.nn.Module):
        raise ContractError(f"it returned a {type(module).__name__}: return a torch.nn.Module")
    for path, layer in module.named_modules():
        if reason := _why_not(layer):
            raise ContractError(
                f"its layer {path or 'itself'} ({type(layer).__name__}) {reason}; or {MEASURE_OWN_TRAINER}"
            )
    for path, parameter in module.named_parameters():
        if parameter.requires_grad and parameter.dtype != torch.float32:
            raise ContractError(f"its parameter {path} is {parameter.dtype}, and prl trains torch.float32: convert it")
    return module
