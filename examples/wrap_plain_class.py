"""Gives a plain class, which has no base class and no spaces, the interface that prl trains on.

prl train --env py:examples/wrap_plain_class.py:WalkEnv --preset cleanrl --steps 10k
"""

from __future__ import annotations

from typing import Any

import gymnasium
import numpy as np


class Walk:
    """This stands for your own class. Action 1 walks towards the goal at 5, and action 0 walks away."""

    def reset(self) -> list[float]:
        self.place = 0
        return [0.0]

    def step(self, action: int) -> tuple[list[float], float, bool]:
        self.place += 1 if action == 1 else -1
        arrived = self.place == 5
        return [self.place / 5], float(arrived), arrived


class WalkEnv(gymnasium.Env[Any, Any]):
    def __init__(self, time_limit: int = 30) -> None:
        self.game = Walk()
        self.time_limit = time_limit
        # State the shape of an observation and the actions. Continuous actions are a Box too.
        self.observation_space = gymnasium.spaces.Box(-np.inf, np.inf, (1,), np.float32)
        self.action_space = gymnasium.spaces.Discrete(2)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)  # If your class draws random numbers, hand it self.np_random.
        self.steps = 0
        return np.asarray(self.game.reset(), np.float32), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        observation, reward, terminated = self.game.step(int(action))
        self.steps += 1
        # A time limit truncates an episode, so the value of its last state still counts.
        truncated = self.steps >= self.time_limit
        return np.asarray(observation, np.float32), reward, terminated, truncated, {}
