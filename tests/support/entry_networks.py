"""Modules for the observations of entry_envs.py."""

import torch
from gymnasium import spaces
from torch import nn


def _flat(observations):
    if isinstance(observations, torch.Tensor):
        return observations.reshape(len(observations), -1).float()
    members = observations.values() if isinstance(observations, dict) else observations
    return torch.cat([_flat(member) for member in members], 1)


class Waves(nn.Module):
    """Its outputs respond to every input, whatever its scale."""

    def __init__(self, observation_space, action_space, outputs=None, action_values=False):
        super().__init__()
        self.body = nn.LazyLinear(8)
        self.head = nn.Linear(8, 1 + (outputs or spaces.flatdim(action_space)), bias=False)
        self.register_buffer("phases", torch.randn(8), persistent=False)
        self.action_values = action_values

    def forward(self, observations):
        outputs = self.head((3 * self.body(_flat(observations)) + self.phases).sin())
        return outputs[:, 1:] if self.action_values else (outputs[:, 1:], outputs[:, 0])


class Strict(Waves):
    """It fails on a code or a mask that is not the environment's."""

    def forward(self, observations):
        entries = observations if isinstance(observations, dict) else {"codes": observations}
        # A padded row has zeros.
        assert torch.isin(entries["codes"], torch.tensor([0, *range(20, 31)])).all()
        for name in entries.keys() & {"action_mask", "legal_moves", "switches"}:
            assert ((entries[name] >= 0) & (entries[name] <= 1)).all()
        return super().forward(observations)


class Moody(Waves):
    def forward(self, observations):
        return super().forward(observations if self.training else -observations)


def compiled(*both_spaces):
    module = Waves(*both_spaces)
    module.head = torch.compile(module.head, backend="eager")
    return module
