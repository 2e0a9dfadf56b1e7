"""The environment and the module of mixed.policy and mixed.checkpoint, with a normalised entry and a raw one."""

import gymnasium
import torch
from gymnasium.spaces import Dict, Discrete
from torch import nn


def environment():
    inner = gymnasium.make("CartPole-v1")
    space = Dict(side=Discrete(2), state=inner.observation_space)
    return gymnasium.wrappers.TransformObservation(inner, lambda seen: {"side": int(seen[0] > 0), "state": seen}, space)


class Network(nn.Module):
    def __init__(self, observation_space, action_space):
        super().__init__()
        self.side = nn.Embedding(2, 4)
        self.policy = nn.Linear(4, int(action_space.n))
        self.value = nn.Linear(4, 1)

    def forward(self, observations):
        features = torch.tanh(observations["state"] + self.side(observations["side"]))
        return self.policy(features), self.value(features)
