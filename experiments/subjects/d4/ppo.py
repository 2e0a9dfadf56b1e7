"""The PPO report's network and update.

  A_t = sum_k (gamma lambda)^k delta_{t+k},   delta_t = r_t + gamma V(s_{t+1}) - V(s_t)
  L   = mean[ -min(r A, clip(r, 1 - eps, 1 + eps) A) ] + c_v mean[ (V - R)^2 ],   r = pi(a|s) / pi_old(a|s)

Source: Schulman et al., "Proximal policy optimization algorithms" (2017), equations 7, 9 and 11. The document gives a
shared trunk of width 256, a linear mean, a free log deviation that starts at 0, and the constants below. It omits the
layers of the trunk and of the value head. Those, the initial weights and OpenSettings are our assumptions.
"""

from __future__ import annotations

import copy
import math
from dataclasses import dataclass
from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray
from torch import Tensor, nn

WIDTH, LEARNING_RATE, GAMMA, LAMBDA, CLIP = 256, 3e-4, 0.99, 0.95, 0.2
# Each field is [steps][environments][...]. `successors` are the observations after a step and before any reset.
Rollout = dict[str, NDArray[Any]]


@dataclass(frozen=True)
class OpenSettings:
    activation: str = "tanh"
    value_hidden: int = 256  # 0 gives preset d4's linear value head
    value_coefficient: float = 0.5
    epochs: int = 10
    minibatch: int = 64
    normalise_observations: bool = False
    normalise_rewards: bool = False


class RunningMoments(nn.Module):
    """The mean and variance of all rows so far, kept as buffers so that they reach the workers with the weights."""

    count: Tensor
    mean: Tensor
    variance: Tensor

    def __init__(self, size: int):
        super().__init__()
        for name, value in (("count", 0.0), ("mean", 0.0), ("variance", 1.0)):
            self.register_buffer(name, torch.full((size,), value))

    def add(self, rows: Tensor) -> None:
        self.count += len(rows)
        share, shift = len(rows) / self.count, rows.mean(0) - self.mean
        self.variance += share * (rows.var(0, correction=0) - self.variance + (1 - share) * shift**2)
        self.mean += share * shift

    def scaled(self, rows: Tensor) -> Tensor:
        return (rows / (self.variance + 1e-8).sqrt()).clamp(-10, 10)


def _linear(inputs: int, outputs: int, gain: float = math.sqrt(2)) -> nn.Linear:
    layer = nn.Linear(inputs, outputs)
    nn.init.orthogonal_(layer.weight, gain)
    nn.init.zeros_(layer.bias)
    return layer


class ActorCritic(nn.Module):
    """Our reading of the document's network for Pendulum-v1, with 3 observations and 1 action."""

    def __init__(self, settings: OpenSettings):
        super().__init__()
        activation, hidden = {"tanh": nn.Tanh, "relu": nn.ReLU}[settings.activation], settings.value_hidden
        self.moments = RunningMoments(3) if settings.normalise_observations else None
        self.trunk = nn.Sequential(_linear(3, WIDTH), activation(), _linear(WIDTH, WIDTH), activation())
        self.mean = _linear(WIDTH, 1, gain=0.01)
        self.log_std = nn.Parameter(torch.zeros(1))
        below = [_linear(WIDTH, hidden), activation()] if hidden else []
        self.value = nn.Sequential(*below, _linear(hidden or WIDTH, 1, gain=1.0))

    def forward(self, observations: Tensor) -> tuple[Any, Tensor]:
        """The distribution of actions, and the values."""
        if self.moments is not None:
            observations = self.moments.scaled(observations - self.moments.mean)
        features = self.trunk(observations)
        actions = torch.distributions.Normal(self.mean(features), self.log_std.exp(), validate_args=False)
        return actions, self.value(features).squeeze(-1)


class Learner:
    """`model` acts on the CPU. On a GPU a copy of it learns, whose weights come back after each update."""

    def __init__(self, settings: OpenSettings, device: str = "cpu"):
        self.model, self._settings = ActorCritic(settings), settings
        self._device = device
        self._trained = self.model if device == "cpu" else copy.deepcopy(self.model).to(device)
        self._adam = torch.optim.Adam(self._trained.parameters(), LEARNING_RATE, eps=1e-5, fused=True)
        self._return_moments, self._running_return = RunningMoments(1), np.zeros(1, np.float32)

    def _rewards(self, rollout: Rollout) -> NDArray[Any]:
        """The rollout's rewards, divided by the deviation of the discounted return if rewards are normalised."""
        if not self._settings.normalise_rewards:
            return rollout["rewards"]
        returns = np.empty_like(rollout["rewards"])
        for step, rewards in enumerate(rollout["rewards"]):
            returns[step] = GAMMA * self._running_return + rewards
            self._running_return = returns[step] * ~rollout["ended"][step]
        self._return_moments.add(torch.from_numpy(returns).reshape(-1, 1))
        return self._return_moments.scaled(torch.from_numpy(rollout["rewards"])).numpy()

    def _advantages(self, rollout: Rollout) -> NDArray[Any]:
        """The advantages by GAE. Pendulum-v1 never terminates, so the end of an episode bootstraps too."""
        with torch.no_grad():
            successors = torch.from_numpy(rollout["successors"]).to(self._device)
            next_values = self._trained(successors)[1].cpu().numpy()
        advantages: NDArray[Any] = self._rewards(rollout) + GAMMA * next_values - rollout["values"]
        for step in reversed(range(len(advantages) - 1)):
            advantages[step] += GAMMA * LAMBDA * ~rollout["ended"][step] * advantages[step + 1]
        return advantages

    def update(self, rollout: Rollout) -> None:
        advantages = self._advantages(rollout)
        fields = (*(rollout[name] for name in ("observations", "actions", "log_probs")), advantages)
        columns = [torch.from_numpy(field).flatten(0, 1) for field in (*fields, advantages + rollout["values"])]
        columns = [column.to(self._device) for column in columns]
        for _ in range(self._settings.epochs):
            order, minibatches = torch.randperm(advantages.size), -(-advantages.size // self._settings.minibatch)
            order = order.to(self._device)
            for minibatch in zip(*(column[order].tensor_split(minibatches) for column in columns), strict=True):
                self._step(*minibatch)
        if self._trained.moments is not None:
            self._trained.moments.add(columns[0])
        if self._trained is not self.model:
            # The copy waits for the GPU, so a round's time includes all of its work.
            self.model.load_state_dict(self._trained.state_dict())

    def _step(self, observations: Tensor, actions: Tensor, old: Tensor, advantages: Tensor, returns: Tensor) -> None:
        distribution, values = self._trained(observations)
        ratio = (distribution.log_prob(actions).sum(-1) - old).exp()
        advantages = (advantages - advantages.mean()) / (advantages.std() + 1e-8)
        surrogate = torch.min(ratio * advantages, ratio.clamp(1 - CLIP, 1 + CLIP) * advantages)
        loss: Any = -surrogate.mean() + self._settings.value_coefficient * ((values - returns) ** 2).mean()
        self._adam.zero_grad()
        loss.backward()
        nn.utils.clip_grad_norm_(self._adam.param_groups[0]["params"], 0.5, foreach=True)
        self._adam.step()
