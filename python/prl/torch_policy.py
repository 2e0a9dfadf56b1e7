"""A trained policy as a PyTorch module. Its state_dict has the names that `prl export` writes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import torch

from prl.network import OBSERVATION_BOUND, SDE_MEAN_BOUND, Network
from prl.policy_file import encoders_of, planes_of, vector_size


def _linear(policy: Network, name: str) -> torch.nn.Linear:
    weight, bias = (torch.tensor(policy.tensors[f"{name}.{part}"]) for part in ("weight", "bias"))
    layer = torch.nn.Linear(weight.shape[1], weight.shape[0], device="meta")
    layer.weight, layer.bias = torch.nn.Parameter(weight), torch.nn.Parameter(bias)
    return layer


def _convolution(policy: Network, index: int, stride: int) -> torch.nn.Conv2d:
    weight, bias = (torch.tensor(policy.tensors[f"convolutions.{index}.{part}"]) for part in ("weight", "bias"))
    layer = torch.nn.Conv2d(weight.shape[1], weight.shape[0], weight.shape[2], stride, device="meta")
    layer.weight, layer.bias = torch.nn.Parameter(weight), torch.nn.Parameter(bias)
    return layer


def _lstm(policy: Network) -> torch.nn.LSTMCell:
    width = policy.header["hidden"][-1]
    cell = torch.nn.LSTMCell(width, width, device="meta")
    for name in ("weight_ih", "weight_hh", "bias_ih", "bias_hh"):
        setattr(cell, name, torch.nn.Parameter(torch.tensor(policy.tensors[f"lstm.{name}"])))
    return cell


class TorchPolicy(torch.nn.Module):
    """With an LSTM it takes the state (h, c), None at an episode's start, and returns its result and the next state."""

    observation_mean: torch.Tensor
    observation_variance: torch.Tensor
    low: torch.Tensor
    high: torch.Tensor

    def __init__(self, policy: Network) -> None:
        super().__init__()
        self.header, self.squashed, self.action_counts = policy.header, policy.squashed, policy.action_counts
        self.normalises = policy.scale is not None
        self.convolutions = torch.nn.ModuleList(
            _convolution(policy, i, stride) for i, (_, _, stride) in enumerate(self.header.get("convolutions", ()))
        )
        self.hidden = torch.nn.ModuleList(_linear(policy, f"hidden.{i}") for i in range(len(self.header["hidden"])))
        self.lstm = _lstm(policy) if "recurrent" in self.header else None
        self.head = _linear(policy, "head")
        for name in ("observation_mean", "observation_variance") if self.normalises else ():
            self.register_buffer(name, torch.tensor(policy.tensors[name]))
        self.register_buffer("low", torch.tensor(policy.low), persistent=False)
        self.register_buffer("high", torch.tensor(policy.high), persistent=False)
        self.action_space = policy.action_space

    def _features(self, image: dict[str, Any], layers: range, images: torch.Tensor) -> torch.Tensor:
        x = images.movedim(-1, -3) if image["channels_last"] else images
        x = x.reshape(-1, *planes_of(image)) / 255
        for index in layers:
            x = self.convolutions[index](x).relu()
        return x.reshape(*images.shape[: -len(image["image_shape"])], -1)

    def _vector(self, x: torch.Tensor) -> torch.Tensor:
        parts = self.header.get("observation_parts")
        if parts and not parts[0]["path"] and x.shape[-1] != self.header["observation_size"]:
            x = x.flatten(-len(parts[0]["shape"]))
        if not self.normalises:
            return x
        x = (x - self.observation_mean) * torch.rsqrt(self.observation_variance.clamp(min=0) + 1e-8)
        return x.clamp(-OBSERVATION_BOUND, OBSERVATION_BOUND)

    def outputs(self, observations: torch.Tensor | Sequence[torch.Tensor], state: Any = None) -> Any:
        """As Policy.outputs, and differentiable."""
        given = [observations] if isinstance(observations, torch.Tensor) else observations
        inputs = [x.to(self.head.weight.dtype) for x in given]
        features = [self._features(*encoder, x) for encoder, x in zip(encoders_of(self.header), inputs, strict=False)]
        x = torch.cat(features + ([self._vector(inputs[-1])] if vector_size(self.header) else []), -1)
        for layer in self.hidden:
            x = layer(x).tanh() if self.header["activation"] == "tanh" else layer(x).relu()
        if self.lstm is None:
            return self.head(x)[..., : self.header["head_size"]]
        state = self.lstm(x, state)
        return self.head(state[0]), state

    def forward(
        self,
        observations: torch.Tensor | Sequence[torch.Tensor],
        action_mask: torch.Tensor | None = None,
        state: Any = None,
    ) -> Any:
        """A Dict or Tuple action comes as the indices of its parts, side by side."""
        result = self.outputs(observations, state)
        outputs, state = (result, None) if self.lstm is None else result
        if action_mask is not None:
            outputs = outputs.masked_fill(action_mask == 0, -torch.inf)
        actions = self._members(self._actions(outputs))
        return actions if self.lstm is None else (actions, state)

    def _members(self, actions: torch.Tensor) -> torch.Tensor:
        space = self.action_space
        if space is None:
            return actions
        # Not buffers: module.half() or .float() must not round the bounds.
        offset, scale, low, high = (
            torch.tensor(values, device=actions.device) for values in (space.offset, space.scale, space.low, space.high)
        )
        values = offset + scale * (actions.unsqueeze(-1) if space.is_index else actions)
        values = (values if space.dtype.kind == "f" else values.round()).clamp(low, high)
        return values.reshape(values.shape[:-1] + space.shape).to(getattr(torch, space.dtype.name))

    def _actions(self, outputs: torch.Tensor) -> torch.Tensor:
        if self.action_counts:
            return torch.stack([part.argmax(-1) for part in torch.split(outputs, self.action_counts, -1)], -1)
        if self.header["discrete"]:
            return outputs.argmax(-1)
        if self.squashed:
            means = outputs.clamp(-SDE_MEAN_BOUND, SDE_MEAN_BOUND) if self.header.get("sde") else outputs
            outputs = self.low + 0.5 * (means.tanh() + 1) * (self.high - self.low)
        return outputs.clamp(self.low, self.high)
