"""A small PPO in plain PyTorch on a Gymnasium vector environment, with the work of a CleanRL-style script.

It stands in for the user's script in a race, and is not meant to learn well: its advantages are one-step errors.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import gymnasium
import torch
from torch import nn

from prl.env_host.errors import ContractError
from prl.trainers.rounds import CountedRounds


def _network(widths: list[int]) -> nn.Sequential:
    layers = [layer for pair in pairwise(widths) for layer in (nn.Linear(*pair), nn.Tanh())]
    return nn.Sequential(*layers[:-1])


class _Agent:
    def __init__(self, envs: Any, hidden: list[int]) -> None:
        actions, inputs = envs.single_action_space, gymnasium.spaces.flatdim(envs.single_observation_space)
        if not isinstance(actions, gymnasium.spaces.Discrete | gymnasium.spaces.Box):
            raise ContractError(f"its actions are {actions}: --for gymnasium takes Discrete and Box")
        self._actions: Any = envs.action_space
        self._discrete = isinstance(actions, gymnasium.spaces.Discrete)
        self._first = getattr(actions, "start", 0)
        self.actor = _network([inputs, *hidden, gymnasium.spaces.flatdim(actions)])
        self.critic = _network([inputs, *hidden, 1])
        self._optimiser = torch.optim.Adam([*self.actor.parameters(), *self.critic.parameters()], 3e-4)

    def distribution(self, observations: torch.Tensor) -> Any:
        outputs = self.actor(observations)
        if self._discrete:
            return torch.distributions.Categorical(logits=outputs)
        return torch.distributions.Independent(torch.distributions.Normal(outputs, 1.0), 1)

    def for_environments(self, actions: torch.Tensor) -> Any:
        if self._discrete:
            return actions.numpy() + self._first
        return actions.numpy().reshape(self._actions.shape).clip(self._actions.low, self._actions.high)

    def learn(self, samples: list[torch.Tensor], epochs: int, minibatch: int) -> None:
        for _ in range(epochs):
            for rows in torch.split(torch.randperm(len(samples[0])), minibatch):
                observations, actions, old, values, rewards = (field[rows] for field in samples)
                advantages = rewards - values
                ratio = (self.distribution(observations).log_prob(actions) - old).exp()
                surrogate = torch.min(ratio * advantages, ratio.clamp(0.8, 1.2) * advantages).mean()
                loss: Any = (self.critic(observations).flatten() - rewards).square().mean() - surrogate
                self._optimiser.zero_grad()
                loss.backward()
                nn.utils.clip_grad_norm_(self._optimiser.param_groups[0]["params"], 0.5)
                self._optimiser.step()


def run(names: dict[str, Any], job: dict[str, Any]) -> CountedRounds:
    """Times PPO on the vector environment that the snippet made. `names` are the snippet's variables."""
    envs = names["envs"]
    agent, rounds = _Agent(envs, job["settings"]["hidden"]), CountedRounds()
    seen, _ = envs.reset(seed=1)
    while rounds.seconds < job["seconds"]:
        steps = []
        for _ in range(names["num_steps"]):
            observations = torch.tensor(seen, dtype=torch.float32).reshape(envs.num_envs, -1)
            with torch.no_grad():
                distribution, values = agent.distribution(observations), agent.critic(observations).flatten()
                actions = distribution.sample()
                log_probabilities = distribution.log_prob(actions)
            seen, rewards, *_ = rounds.timed("environments", envs.step, agent.for_environments(actions))
            steps.append((observations, actions, log_probabilities, values, torch.tensor(rewards, dtype=torch.float32)))
        samples = [torch.cat(field) for field in zip(*steps, strict=True)]
        rounds.timed("learning", agent.learn, samples, job["settings"]["epochs"], names["minibatch_size"])
        rounds.end_round()
    return rounds
