"""Environments for tables in the shapes that tutorials give them."""

import gymnasium
import numpy as np
from gymnasium import spaces
from gymnasium.envs.toy_text.frozen_lake import generate_random_map
from gymnasium.vector import AutoresetMode, SyncVectorEnv


def random_lake(map_seed=None):
    return gymnasium.make("FrozenLake-v1", desc=generate_random_map(5, seed=map_seed), is_slippery=False)


class Lottery(gymnasium.Env):
    """The constructor draws the winning ticket. `kind` may show it in the observation, or draw it again in reset()."""

    observation_space = spaces.Discrete(6)
    action_space = spaces.Discrete(6)

    def __init__(self, kind="hidden"):
        self.kind = kind
        self.winner = np.random.randint(6)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        if self.kind == "redrawn":
            self.winner = int(self.np_random.integers(6))
        return self.winner if self.kind == "shown" else 0, {}

    def step(self, action):
        return 0, float(action == self.winner), True, False, {}


class Island(Lottery):
    """The constructor draws one of many states, which the instance never leaves."""

    observation_space = spaces.Discrete(10_000)

    def __init__(self):
        super().__init__(kind="hidden")
        self.place = np.random.randint(10_000)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return self.place, {}


class Shift(gymnasium.Env):
    """Pays 1 in each step, and ends after `length` steps. It declares no time limit."""

    observation_space = spaces.Discrete(1)
    action_space = spaces.Discrete(2)

    def __init__(self, length):
        self.length = length

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return 0, {}

    def step(self, action):
        self.steps += 1
        return 0, 1.0, self.steps == self.length, False, {}


class Corridor(gymnasium.Env):
    """A walker earns 1 if it goes straight to the goal. Both positions are integer Boxes."""

    observation_space = spaces.Dict(goal=spaces.Box(-2, 2, (), int), walker=spaces.Box(-2, 2, (1,), np.int8))
    action_space = spaces.Discrete(2)

    def _observation(self):
        return {"goal": self.goal, "walker": np.int8([self.walker])}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.walker, self.goal = (self.np_random.permutation(5)[:2] - 2).tolist()
        return self._observation(), {}

    def step(self, action):
        if (action == 1) != (self.goal > self.walker):
            return self._observation(), 0.0, True, False, {}
        self.walker += 2 * int(action) - 1
        arrived = self.walker == self.goal
        return self._observation(), float(arrived), arrived, False, {}


class Countdown(gymnasium.Env):
    """Earns up to 3. Its last observation lies outside its space, and `end` says how the episode ends there."""

    observation_space = spaces.Discrete(3, start=1)
    action_space = spaces.Discrete(2)

    def __init__(self, end="terminated"):
        self.end = end

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.left = 3
        return self.left, {}

    def step(self, action):
        self.left -= 1
        is_last = self.left == 0
        return self.left, float(action), is_last and self.end == "terminated", is_last and self.end == "truncated", {}


def countdowns(num_envs, mode, end="terminated"):
    return SyncVectorEnv([lambda: Countdown(end)] * num_envs, autoreset_mode=AutoresetMode(mode))
