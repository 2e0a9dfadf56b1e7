"""Small environments with discrete spaces, for the algorithms that learn a table."""

import json
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces

STATES = 24
ACTIONS = 3
# Each layout has a space of 24 members, and the member that NumPy's order gives the number n.
LAYOUTS = {
    "discrete": (spaces.Discrete(STATES, start=-5), lambda n: n - 5),
    "multi": (spaces.MultiDiscrete([[2, 3], [1, 4]]), lambda n: np.reshape(np.unravel_index(n, (2, 3, 1, 4)), (2, 2))),
    "nested": (
        spaces.Dict(a=spaces.Tuple([spaces.Discrete(3, start=1), spaces.Discrete(2)]), b=spaces.MultiBinary(2)),
        lambda n: {"a": (np.int64(n // 8 + 1), bool(n // 4 % 2)), "b": np.array([n // 2 % 2, n % 2], np.int8)},
    ),
}


def mask_of(state):
    return np.array([action != state % 4 for action in range(ACTIONS)], np.int8)


class Maze(gymnasium.Env):
    """Moves at random, and ends episodes in both ways. With `log`, it writes each transition into that folder."""

    def __init__(self, layout="discrete", log="", worker_index=0):
        self.observation_space, self._member = LAYOUTS[layout]
        self.action_space = spaces.Discrete(ACTIONS, start=10)
        self._log = Path(log, f"{worker_index}.jsonl") if log else None

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self._state = int(self.np_random.integers(STATES))
        return self._member(self._state), {"action_mask": mask_of(self._state)}

    def step(self, action):
        state = self._state
        action = int(action) - 10
        assert mask_of(state)[action], "an illegal action was taken"
        self._state = (state + action + int(self.np_random.integers(3))) % STATES
        # Rewards are negative, so a maximum that included an illegal action's initial 0 would show.
        reward = -float(self.np_random.integers(1, 5))
        terminated, truncated = (self.np_random.random(2) < 0.15).tolist()
        if self._log:
            with self._log.open("a") as file:
                print(json.dumps([state, action, reward, self._state, terminated, truncated]), file=file)
        return self._member(self._state), reward, terminated, truncated, {"action_mask": mask_of(self._state)}


def with_spaces(observed, actions=None):
    maze = Maze()
    maze.observation_space = observed
    maze.action_space = actions or maze.action_space
    return maze


def huge():
    return with_spaces(spaces.MultiBinary(70))


def partly_continuous():
    return with_spaces(spaces.Dict(a=spaces.Discrete(2), b=spaces.Box(0, 1, (1,))))


def two_actions():
    return with_spaces(spaces.Discrete(2), spaces.MultiDiscrete([2, 2]))


def outside_its_space():
    return with_spaces(spaces.Discrete(3))


def lakes(num_envs):
    return gymnasium.make_vec("FrozenLake-v1", num_envs, is_slippery=False)
