"""Watches the first steps of a world for agents that one shared policy cannot serve."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from prl.env_host.warn import Kind, warn

_STEPS_JUDGED = 100


class AgentWatch:
    def __init__(self, agents: Sequence[Any]) -> None:
        self._agents = agents
        self._steps = 0
        # These are the groups of agents that have had identical observations in every step.
        self._twins = [list(range(len(agents)))]
        self._actions: list[list[NDArray[np.float32]]] = [[] for _ in agents]

    def see(self, observations: NDArray[np.float32], actions: NDArray[np.float32], acting: Sequence[int]) -> None:
        """Both arrays have a row for each agent. The actions are the policy's, before they are clipped."""
        if self._steps == _STEPS_JUDGED:
            return
        self._steps += 1
        groups: dict[tuple[int, bytes], list[int]] = {}
        for number, group in enumerate(self._twins):
            for agent in set(group).intersection(acting):
                groups.setdefault((number, observations[agent].tobytes()), []).append(agent)
        resting = [[agent for agent in group if agent not in acting] for group in self._twins]
        self._twins = [sorted(group) for group in [*groups.values(), *resting] if len(group) > 1]
        for agent in acting:
            self._actions[agent].append(actions[agent].flatten())
        if self._steps == _STEPS_JUDGED:
            self._warn_of_twins()

    def _warn_of_twins(self) -> None:
        for first, *others in self._twins:
            # Agents that always acted alike, as under a greedy policy, may be twins only for that reason.
            twins = [other for other in others if not np.array_equal(self._actions[first], self._actions[other])]
            if twins:
                warn(
                    Kind.IDENTICAL_AGENTS,
                    f"the observations of {self._agents[first]!r} and {self._agents[twins[0]]!r} were identical in "
                    f"the first {_STEPS_JUDGED} steps, so their shared policy cannot give them different roles: "
                    "return prl.PaddedAgents(env), which adds each agent's number to its observation",
                )
