"""A trained policy as a PyTorch module. Its state_dict has the names that `prl export` writes."""

from __future__ import annotations

import torch

from prl.policy import OBSERVATION_BOUND, SDE_MEAN_BOUND, Policy
from prl.policy_file import planes_of


def _linear(policy: Policy, name: str) -> torch.nn.Linear:
    weight, bias = (torch.tensor(policy.tensors[f"{name}.{part}"]) for part in ("weight", "bias"))
    layer = torch.nn.Linear(weight.shape[1], weight.shape[0], device="meta")
    layer.weight, layer.bias = torch.nn.Parameter(weight), torch.nn.Parameter(bias)
    return layer


def _convolution(policy: Policy, index: int, stride: int) -> torch.nn.Conv2d:
    weight, bias = (torch.tensor(policy.tensors[f"convolutions.{index}.{part}"]) for part in ("weight", "bias"))
    layer = torch.nn.Conv2d(weight.shape[1], weight.shape[0], weight.shape[2], stride, device="meta")
    layer.weight, layer.bias = torch.nn.Parameter(weight), torch.nn.Parameter(bias)
    return layer


class TorchPolicy(torch.nn.Module):
    observation_mean: torch.Tensor
    observation_variance: torch.Tensor
    low: torch.Tensor
    high: torch.Tensor

    def __init__(self, policy: Policy) -> None:
        super().__init__()
        self.header, self.squashed, self.action_counts = policy.header, policy.squashed, policy.action_counts
        self.normalises = policy.scale is not None
        self.convolutions = torch.nn.ModuleList(
            _convolution(policy, i, stride) for i, (_, _, stride) in enumerate(self.header.get("convolutions", ()))
        )
        self.hidden = torch.nn.ModuleList(_linear(policy, f"hidden.{i}") for i in range(len(self.header["hidden"])))
        self.head = _linear(policy, "head")
        for name in ("observation_mean", "observation_variance") if self.normalises else ():
            self.register_buffer(name, torch.tensor(policy.tensors[name]))
        self.register_buffer("low", torch.tensor(policy.low), persistent=False)
        self.register_buffer("high", torch.tensor(policy.high), persistent=False)
        self.action_space = policy.action_space

    def _features(self, images: torch.Tensor) -> torch.Tensor:
        x = images.movedim(-1, -3) if self.header["channels_last"] else images
        x = x.reshape(-1, *planes_of(self.header)) / 255
        for layer in self.convolutions:
            x = layer(x).relu()
        return x.reshape(*images.shape[: -len(self.header["image_shape"])], -1)

    def outputs(self, observations: torch.Tensor) -> torch.Tensor:
        """As Policy.outputs, and differentiable."""
        x = observations.to(self.head.weight.dtype)
        if self.convolutions:
            x = self._features(x)
        if self.normalises:
            x = (x - self.observation_mean) * torch.rsqrt(self.observation_variance.clamp(min=0) + 1e-8)
            x = x.clamp(-OBSERVATION_BOUND, OBSERVATION_BOUND)
        for layer in self.hidden:
            x = layer(x).tanh() if self.header["activation"] == "tanh" else layer(x).relu()
        outputs: torch.Tensor = self.head(x)
        return outputs[..., : self.header["head_size"]]

    def forward(self, observations: torch.Tensor) -> torch.Tensor:
        actions, space = self._actions(self.outputs(observations)), self.action_space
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
