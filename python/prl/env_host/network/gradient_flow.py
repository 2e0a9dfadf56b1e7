"""Finds where a module's gradient goes astray: into tensors that prl does not train, past those it does, or to NaN."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from typing import Any

import torch

from prl.env_host.errors import ContractError

_MOST_NAMES = 5


def _warn(text: str) -> None:
    print(f"prl: warning: --network: {text}", file=sys.stderr, flush=True)


def listed(names: Sequence[str]) -> str:
    shown = ", ".join(names[:_MOST_NAMES])
    return shown if len(names) <= _MOST_NAMES else f"{shown} and {len(names) - _MOST_NAMES} more"


def _leaves_of(outputs: Sequence[torch.Tensor]) -> Iterator[torch.Tensor]:
    """The tensors in which a backward pass from the outputs would end."""
    waiting: list[Any] = [output.grad_fn for output in outputs]
    seen = set()
    while waiting:
        node = waiting.pop()
        if node is None or node in seen:
            continue
        seen.add(node)
        if hasattr(node, "variable"):
            yield node.variable
        waiting.extend(earlier for earlier, _ in node.next_functions)


def require_registered(module: torch.nn.Module, outputs: Sequence[torch.Tensor]) -> None:
    registered = {id(parameter) for parameter in module.parameters()}
    for leaf in _leaves_of(outputs):
        if isinstance(leaf, torch.nn.Parameter) and id(leaf) not in registered:
            raise ContractError(
                f"forward() uses a parameter of shape {list(leaf.shape)} that is not among its parameters(), so it "
                "would be neither trained nor saved: keep layers in a ModuleList or ModuleDict, not in a list or dict"
            )


def unreached_parameters(module: torch.nn.Module) -> list[str]:
    """The names of the trainable parameters that no backward pass has reached yet."""
    return [name for name, parameter in module.named_parameters() if parameter.requires_grad and parameter.grad is None]


def warnings_of_unreached(names: Sequence[str]) -> list[str]:
    """This is no refusal, because a module may use a layer only for some observations."""
    if not names:
        return []
    text = f"in a trial, no gradient reached {listed(names)}; what forward() does not use is not trained"
    if any("std" in name.lower() for name in names):
        text += ", and prl learns a log standard deviation of its own, which starts at --initial-log-std"
    return [text]


def warn_of_infinite_gradient(module: torch.nn.Module, outputs: Sequence[torch.Tensor]) -> None:
    if not all(output.isfinite().all() for output in outputs):
        _warn(
            "forward() returned NaN or infinity: look for a division by 0 or the log or root of a negative number, "
            "and mask logits with a finite number like -1e8"
        )
        return
    gradients = {name: parameter.grad for name, parameter in module.named_parameters()}
    names = [name for name, gradient in gradients.items() if gradient is not None and not gradient.isfinite().all()]
    if names:
        _warn(
            f"forward() returned finite numbers, but the gradient of {listed(names)} is not finite: unless training "
            "has diverged, look for a root or log of 0, also in a branch that torch.where() drops"
        )
