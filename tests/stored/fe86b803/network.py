"""The module of module.policy and module.checkpoint. It has a buffer and a frozen parameter."""

import torch
from torch import nn


class Network(nn.Module):
    def __init__(self, observation_space, action_space):
        super().__init__()
        self.register_buffer("scale", 1 + torch.rand(observation_space.shape))
        self.body = nn.Linear(observation_space.shape[0], 4)
        self.body.bias.requires_grad_(False)
        self.policy = nn.Linear(4, int(action_space.n))
        self.value = nn.Linear(4, 1)

    def forward(self, observations):
        features = torch.tanh(self.body(self.scale * observations))
        return self.policy(features), self.value(features)
