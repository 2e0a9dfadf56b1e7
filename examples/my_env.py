"""A grid world to copy from: walk to a goal that moves every episode.

build/prl train --env py:examples/my_env.py:MyEnv --env-arg size=8 --preset cleanrl --final-episodes 100
"""

from __future__ import annotations

from typing import Any

import gymnasium
import numpy as np
from gymnasium import spaces

Observation = dict[str, Any]
MOVES = np.array([[1, 0], [-1, 0], [0, 1], [0, -1]])


class MyEnv(gymnasium.Env[Observation, np.int64]):
    """Every step costs 1, so the best mean return is minus the mean distance: -2 size / 3."""

    def __init__(self, size: int = 5) -> None:
        self.size = size
        self.observation_space = spaces.Dict(agent=spaces.Box(-1, 1, (2,)), to_goal=spaces.Box(-size, size, (2,)))
        self.action_space = spaces.Discrete(len(MOVES))

    def reset(
        self, *, seed: int | None = None, options: dict[str, Any] | None = None
    ) -> tuple[Observation, dict[str, Any]]:
        # With all randomness from self.np_random, every synchronous mode learns the same parameters.
        super().reset(seed=seed)
        cells = self.np_random.choice(self.size**2, size=2, replace=False)
        self.agent, self.goal = np.column_stack(np.divmod(cells, self.size))
        self.steps = 0
        return self.observe(), {}

    def step(self, action: np.int64) -> tuple[Observation, float, bool, bool, dict[str, Any]]:
        self.agent = (self.agent + MOVES[action]).clip(0, self.size - 1)
        self.steps += 1
        terminated = bool((self.agent == self.goal).all())
        truncated = self.steps >= 4 * self.size
        return self.observe(), -1.0, terminated, truncated, {}

    def observe(self) -> Observation:
        return {
            "agent": (2 * self.agent / (self.size - 1) - 1).astype(np.float32),
            "to_goal": (self.goal - self.agent).astype(np.float32),
        }
