"""Random observations with every kind of entry, and every kind of action."""

import copy
import pickle
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces

LEVEL = spaces.Box(100, 101, (2,))
CODES = spaces.Box(20, 30, (2, 2), np.int32)
CAMERA = spaces.Box(0, 255, (6, 5, 3), np.uint8)
MIXED = {
    "codes": CODES,
    "level": LEVEL,
    "arm": spaces.Tuple([spaces.Discrete(3, start=-1), spaces.Box(100, 101, (1, 2), np.float64)]),
    "switches": spaces.MultiBinary(2),
    "action_mask": spaces.Box(0, 1, (3,)),
    "legal_moves": spaces.Box(0, 1, (3,)),
}
OBSERVATIONS = {
    "level": LEVEL,
    "codes": CODES,
    "camera": CAMERA,
    "choices": spaces.MultiDiscrete([3, 4], start=[1, 2]),
    "counted": spaces.Dict(codes=CODES, level=LEVEL),
    "geared": spaces.Dict(gear=spaces.Discrete(2), level=LEVEL),
    "mixed": spaces.Dict(MIXED),
    "filmed": spaces.Dict(MIXED | {"camera": CAMERA}),
}
ACTIONS = {
    "one": spaces.Discrete(3, start=5),
    "several": spaces.MultiDiscrete([[2, 3]], start=[[1, -1]]),
    "nested": spaces.Dict(keys=spaces.MultiBinary(2), pair=spaces.Tuple([spaces.Discrete(3, start=2)])),
    "valves": spaces.Box(np.float32([[0, -7]]), np.float32([[100, -3]])),
    "narrow": spaces.Box(np.float32([-0.01, -np.inf]), np.float32([0.01, np.inf])),
    "amounts": spaces.Box(0, 50, (2,), np.int64),
}


class Entries(gymnasium.Env):
    """With `log`, the episode that ends last leaves its observations and actions in that file."""

    def __init__(self, sees, does="one", log=None):
        self.observation_space = copy.deepcopy(OBSERVATIONS[sees])
        self.action_space = ACTIONS[does]
        self.log = log

    def observe(self):
        self.seen = self.observation_space.sample()
        if isinstance(self.seen, dict) and "action_mask" in self.seen:
            self.seen["action_mask"] = self.seen["legal_moves"] = self.np_random.permutation(np.float32([0, 1, 1]))
        return self.seen

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.observation_space.seed(int(self.np_random.integers(2**30)))
        self.steps = []
        return self.observe(), {}

    def step(self, action):
        self.steps.append((self.seen, action))
        ended = len(self.steps) == 24
        if ended and self.log:
            Path(self.log).write_bytes(pickle.dumps(self.steps))
        reward = self.np_random.normal() + float(spaces.flatten(self.action_space, action)[0] > 0)
        return self.observe(), reward, ended, False, {}
