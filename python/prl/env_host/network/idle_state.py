"""Finds layers that wait for a training loop to update them. prl calls nothing but forward(), so they wait in vain.

Many buffers are meant to be constant, such as positional encodings and pretrained statistics. Those get no warning.
"""

from __future__ import annotations

import dis
import inspect
import re
from collections.abc import Iterator
from typing import Any

import numpy as np
import torch

from prl.env_host.network.gradient_flow import listed

SPECTRAL_NORM_REMEDY = "for spectral norm, divide the weight by torch.linalg.matrix_norm(weight, 2) in forward()"

_STATISTIC = re.compile(r"(^|_)(mean|var|variance|std|count|running)($|_)")
_REDRAWING = re.compile("noise|sample|redraw")
_CONSTRUCTING = re.compile("^__|init|build|make|create|register|setup|load|reset_parameters|forward")


def _writes(owner: object) -> Iterator[tuple[str, str]]:
    """Pairs each attribute that one of the user's methods assigns, or changes in place, with that method's name."""
    for kind in type(owner).__mro__:
        if kind.__module__.startswith("torch."):
            continue
        for name, method in vars(kind).items():
            if not inspect.isfunction(method) or _CONSTRUCTING.search(name):
                continue
            attribute = ""
            for step in dis.get_instructions(inspect.unwrap(method)):
                is_load = step.opname in ("LOAD_ATTR", "LOAD_METHOD")
                is_store = step.opname in ("STORE_ATTR", "STORE_SUBSCR", "STORE_SLICE")
                in_place = is_load and step.argval.endswith("_")
                if (is_load or is_store) and not in_place and step.argval not in ("data", None):
                    attribute = step.argval
                if is_store or in_place:
                    yield attribute, name


def _waiting_statistics(owner: object, kinds: tuple[type[Any], ...]) -> Iterator[str]:
    """Names the owner's statistics that are still blank, although one of its methods would update them."""
    for name, values in getattr(owner, "__dict__", {}).items():
        is_running = isinstance(values, kinds) and _STATISTIC.search(str(name)) and name in dict(_writes(owner))
        if is_running and ((values == 0).all() or (values == 1).all()):
            yield name


def _plain_members(layer: torch.nn.Module) -> Iterator[tuple[str, object]]:
    """The layer's attributes, and the items of those that are dictionaries, lists or tuples."""
    for attribute, member in vars(layer).items():
        yield attribute, member
        if isinstance(member, (dict, list, tuple)) and attribute != "_modules":
            items = member.items() if isinstance(member, dict) else enumerate(member)
            yield from ((f"{attribute}.{key}", item) for key, item in items)


def _waiting_tensors(layer: torch.nn.Module) -> Iterator[str]:
    yield from _waiting_statistics(layer, (np.ndarray,))
    # The RunningMeanStd of Gymnasium and of Stable-Baselines3 is a plain object, and no layer.
    for attribute, member in _plain_members(layer):
        yield from (f"{attribute}.{name}" for name in _waiting_statistics(member, (np.ndarray, torch.Tensor)))
    writes = list(_writes(layer))
    plain = [(name, value) for name, value in vars(layer).items() if isinstance(value, torch.Tensor)]
    for name, tensor in [*layer.named_buffers(recurse=False), *layer.named_parameters(recurse=False), *plain]:
        if tensor.requires_grad or tensor.layout != torch.strided or tensor.numel() == 0:
            continue
        writers = [method for attribute, method in writes if attribute == name]
        first = tensor.flatten()[0]
        is_blank = bool((tensor == first).all())
        is_blank_statistic = is_blank and first.item() in (0, 1) and _STATISTIC.search(name) and "log" not in name
        if is_blank_statistic or (is_blank and writers) or any(map(_REDRAWING.search, writers)):
            yield name


def _trains_with_spectral_norm(layer: torch.nn.Module) -> bool:
    """PyTorch has spectral norm as a hook, and as a member of a list of parametrizations."""
    members = [*layer._forward_pre_hooks.values(), *layer.children()]
    kinds = [type(member) for member in members if type(member).__module__.startswith("torch.")]
    has_norm = any(kind.__name__.endswith("SpectralNorm") for kind in kinds)
    return has_norm and any(parameter.requires_grad for parameter in layer.parameters(recurse=False))


def warnings_of_idle_state(module: torch.nn.Module) -> Iterator[str]:
    layers = dict(module.named_modules())
    if spectral := [path for path, layer in layers.items() if _trains_with_spectral_norm(layer)]:
        yield (
            f"the spectral norm of {listed(spectral)} never updates its estimate after eval(), so it does not limit "
            f"the weight: {SPECTRAL_NORM_REMEDY}"
        )
    if names := [f"{path}.{name}".lstrip(".") for path, layer in layers.items() for name in _waiting_tensors(layer)]:
        yield (
            f"{listed(names)} will stay constant, because prl calls nothing but forward(): replace running statistics "
            "by --normalise-observations true or LayerNorm, and leave exploration to prl"
        )
