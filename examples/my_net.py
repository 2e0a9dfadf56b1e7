"""PyTorch networks to copy from: a small transformer, and an MLP like prl's own.

build/prl train --env CartPole-v1 --preset fast --network py:examples/my_net.py:make --final-episodes 100

Both take a Box observation. For DQN, add --network-arg action_values=true.
"""

from __future__ import annotations

import math
from typing import Any

import torch
from gymnasium import spaces
from torch import nn

Space = spaces.Space[Any]


def linear(inputs: int, outputs: int, gain: float) -> nn.Linear:
    """A layer with the orthogonal initialisation that PPO usually has."""
    layer = nn.Linear(inputs, outputs)
    nn.init.orthogonal_(layer.weight, gain)
    nn.init.zeros_(layer.bias)
    return layer


class ActorCritic(nn.Module):
    """A body with two heads. forward() returns the logits or means, and the values."""

    def __init__(self, body: nn.Module, width: int, actions: int) -> None:
        super().__init__()
        self.body = body
        self.policy = linear(width, actions, gain=0.01)
        self.value = linear(width, 1, gain=1.0)

    def forward(self, observations: torch.Tensor) -> tuple[torch.Tensor, torch.Tensor]:
        features = self.body(observations)
        return self.policy(features), self.value(features)


class Transformer(nn.Module):
    """Each number of an observation becomes a token, and the features are the mean of the encoded tokens."""

    def __init__(self, tokens: int, width: int, layers: int, heads: int) -> None:
        super().__init__()
        self.directions = nn.Parameter(torch.randn(tokens, width))
        self.positions = nn.Parameter(0.1 * torch.randn(tokens, width))
        # prl refuses dropout, with which acting and learning would see different policies.
        blocks = [
            nn.TransformerEncoderLayer(width, heads, 2 * width, dropout=0, batch_first=True) for _ in range(layers)
        ]
        self.encoder = nn.Sequential(*blocks)

    def forward(self, observations: torch.Tensor) -> torch.Tensor:
        tokens = observations.flatten(1).unsqueeze(2) * self.directions + self.positions
        encoded: torch.Tensor = self.encoder(tokens)
        return encoded.mean(1)


def with_heads(body: nn.Module, width: int, action_space: Space, action_values: bool) -> nn.Module:
    actions = spaces.flatdim(action_space)
    if action_values:
        return nn.Sequential(body, linear(width, actions, gain=1.0))
    return ActorCritic(body, width, actions)


def make(
    observation_space: Space,
    action_space: Space,
    width: int = 32,
    layers: int = 1,
    heads: int = 2,
    action_values: bool = False,
) -> nn.Module:
    body = Transformer(spaces.flatdim(observation_space), width, layers, heads)
    return with_heads(body, width, action_space, action_values)


def mlp(observation_space: Space, action_space: Space, width: int = 256, action_values: bool = False) -> nn.Module:
    """The network of --hidden WIDTH,WIDTH --trunk shared --activation tanh."""
    first = linear(spaces.flatdim(observation_space), width, gain=math.sqrt(2))
    second = linear(width, width, gain=math.sqrt(2))
    body = nn.Sequential(nn.Flatten(), first, nn.Tanh(), second, nn.Tanh())
    return with_heads(body, width, action_space, action_values)
