"""A PettingZoo parallel environment as one Gymnasium environment, in the slots of core/agent_slot.hpp."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.actions import reader_of
from prl.env_host.errors import ContractError
from prl.env_host.observations import flat_size, writer_of
from prl.env_host.shared_batch import TERMINATED, TRUNCATED

REWARD, END, ACTIVE = -3, -2, -1
MASK = "action_mask"


def _without_mask(parts: Mapping[str, Any]) -> dict[str, Any]:
    return {key: part for key, part in parts.items() if key != MASK}


class World:
    """Masks are read from an observation's entry `action_mask`, or else from the agent's info."""

    def __init__(self, environment: Any) -> None:
        if hasattr(environment, "agent_iter"):
            raise ContractError("it is a turn-based PettingZoo environment: return its parallel_env")
        self.unwrapped = self._environment = environment
        self.agents = list(environment.possible_agents)
        if not self.agents:
            raise ContractError("it has no possible_agents")
        observed, self.agent_actions = (self._common(name) for name in ("observation_space", "action_space"))
        self._mask_in_observation = isinstance(observed, spaces.Dict) and MASK in observed.spaces
        if self._mask_in_observation:
            observed = spaces.Dict(_without_mask(observed.spaces))
        self.agent_observation_size = size = flat_size(observed)
        choices = int(self.agent_actions.n) if isinstance(self.agent_actions, spaces.Discrete) else 0
        self._slots = np.zeros((len(self.agents), size + choices + 3), np.float32)
        self._masks = self._slots[:, size : size + choices]
        names = (f"the observation of {agent!r}" for agent in self.agents)
        self._writers = [writer_of(observed, slot[:size], name) for name, slot in zip(names, self._slots)]
        self.observation_space = spaces.Box(-np.inf, np.inf, self._slots.shape)
        self.action_space = spaces.Box(-np.inf, np.inf, (len(self.agents), math.prod(self.agent_actions.shape or ())))
        self._read_actions: Any = None
        self._active: list[int] = []

    def _common(self, name: str) -> Any:
        first, *others = (getattr(self._environment, name)(agent) for agent in self.agents)
        for agent, space in zip(self.agents[1:], others):
            if space != first:
                raise ContractError(
                    f"agents share a policy and need equal spaces, but the {name} of {self.agents[0]!r} is "
                    + " ".join(f"{first} and that of {agent!r} is {space}".split())
                )
        return first

    def close(self) -> None:
        getattr(self._environment, "close", lambda: None)()

    def reset(self, *, seed: int | None = None) -> tuple[NDArray[np.float32], None]:
        # Only now has the action space been checked.
        self._read_actions = self._read_actions or reader_of([self.agent_actions] * len(self.agents))
        observations, infos = self._environment.reset(seed=seed)
        self._slots.fill(0)
        self._observe(observations, infos, [])
        if not self._active:
            raise ContractError("reset() left it without agents")
        return self._slots, None

    def step(self, rows: NDArray[np.float32]) -> tuple[NDArray[np.float32], float, bool, bool, None]:
        actions = self._read_actions(rows)
        acted = self._active
        result = self._environment.step({self.agents[i]: actions[i] for i in acted})
        observations, rewards, terminations, truncations, infos = result
        self._slots.fill(0)
        present = set(self._environment.agents)
        for i in acted:
            agent = self.agents[i]
            end = (TERMINATED if terminations.get(agent) else 0) | (TRUNCATED if truncations.get(agent) else 0)
            # One that is gone without a reason or a final observation has nothing to bootstrap from.
            if (not end and agent not in present) or (end and agent not in observations):
                end |= TERMINATED
            self._slots[i, REWARD], self._slots[i, END] = rewards.get(agent, 0.0), end
        self._observe(observations, infos, acted)
        return self._slots, float(self._slots[:, REWARD].mean()), False, not self._active, None

    def _observe(self, observations: Mapping[Any, Any], infos: Mapping[Any, Any], acted: list[int]) -> None:
        present = set(self._environment.agents)
        self._active = [i for i, agent in enumerate(self.agents) if agent in present and not self._slots[i, END]]
        self._slots[self._active, ACTIVE] = 1
        self._masks.fill(1)
        for i in {*acted, *self._active}:
            agent, active = self.agents[i], self._slots[i, ACTIVE]
            if agent not in observations:
                if active:
                    raise ContractError(f"there is no observation of {agent!r}, which is one of its agents")
                continue
            self._writers[i](observations[agent])
            source = observations[agent] if self._mask_in_observation else (infos or {}).get(agent) or {}
            if active and source.get(MASK) is not None:
                self._write_mask(i, np.asarray(source[MASK]))

    def _write_mask(self, i: int, mask: NDArray[Any]) -> None:
        name = f"the action mask of {self.agents[i]!r}"
        if mask.shape != self._masks[i].shape:
            raise ContractError(f"{name} has shape {mask.shape}: it needs one entry for each Discrete action")
        if not mask.any():
            raise ContractError(f"{name} masks every action: an agent that is in the world needs one")
        self._masks[i] = mask != 0
