"""Environments with masks, several images, symbols and hidden state, and factories of vector environments."""

import gymnasium
import numpy as np
from gymnasium import spaces

DOORS = {
    "discrete": spaces.Discrete(6),
    "multi": spaces.MultiDiscrete([3, 3]),
    "dict": spaces.Dict(left=spaces.Discrete(3, start=-1), right=spaces.Tuple([spaces.MultiDiscrete([3])])),
}


class Doors(gymnasium.Env):
    """A higher door pays more, and an illegal one raises. Only the mask tells which are open, and never the last."""

    def __init__(self, where="method", actions="discrete"):
        self.where, self.action_space = where, DOORS[actions]
        self.observation_space = spaces.Box(0, 1, (2,))
        if where == "observation":
            self.observation_space = spaces.Dict(seen=self.observation_space, action_mask=spaces.MultiBinary(6))
        if where == "method":
            self.action_masks = lambda: self.mask.astype(bool).tolist()

    def look(self):
        self.mask = np.zeros(6, np.int8)
        self.mask[[self.np_random.integers(3), 3 + self.np_random.integers(2)]] = 1
        seen = self.np_random.random(2, np.float32)
        observation = {"seen": seen, "action_mask": self.mask} if self.where == "observation" else seen
        return observation, {"action_mask": self.mask} if self.where == "info" else {}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.look()

    def step(self, action):
        assert action in self.action_space, action
        doors = np.flatnonzero(spaces.flatten(self.action_space, action))
        assert self.mask[doors].all(), "an illegal action"
        self.steps += 1
        observation, info = self.look()
        return observation, float(doors.sum()), False, self.steps == 5, info


def wrapped_doors():
    return gymnasium.wrappers.TimeLimit(gymnasium.wrappers.RecordEpisodeStatistics(Doors()), 100)


class Words(spaces.Space):
    def sample(self, mask=None, probability=None):
        return "go"


class Cameras(gymnasium.Env):
    """Pays for repeating two bits, of which the second image shows one and the vector the other."""

    def __init__(self, words=False):
        eyes = spaces.Tuple([spaces.Box(0, 255, (36, 37, 3), np.uint8), spaces.Box(0, 255, (1, 9, 9), np.uint8)])
        more = {"words": Words()} if words else {}
        self.observation_space = spaces.Dict(bit=spaces.Discrete(2), eyes=eyes, speed=spaces.Box(0, 9, (2,)), **more)
        self.action_space = spaces.Discrete(4)

    def look(self):
        self.wanted = int(self.np_random.integers(4))
        noise = self.np_random.integers(0, 256, (36, 37, 3), np.uint8)
        eyes = noise, np.full((1, 9, 9), 50 + 200 * (self.wanted // 2), np.uint8)
        return {"bit": self.wanted % 2, "eyes": eyes, "speed": self.np_random.random(2, np.float32), "words": "go"}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.look(), {}

    def step(self, action):
        reward, self.steps = float(action == self.wanted), self.steps + 1
        return self.look(), reward, False, self.steps == 5, {}


class Recall(gymnasium.Env):
    """Shows a bit in the first step only, and pays for it in the last. Without memory that gives 0.5."""

    def __init__(self, side=0, truncates=False, last=0.0):
        self.observation_space = spaces.Box(0, 255, (side, side, 3), np.uint8) if side else spaces.Box(-9, 9, (1,))
        self.action_space, self.truncates, self.last = spaces.Discrete(2), truncates, last

    def shown(self, value):
        return np.full(self.observation_space.shape, value, self.observation_space.dtype)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.bit, self.left = int(self.np_random.integers(2)), int(self.np_random.integers(3, 6))
        return self.shown(1 + 3 * self.bit), {}

    def step(self, action):
        self.left -= 1
        ends = self.left == 0
        reward, info = float(ends and action == self.bit), {"bit": self.bit}
        return self.shown(self.last * ends), reward, ends and not self.truncates, ends and self.truncates, info


class PaysForResets(gymnasium.vector.VectorWrapper):
    def __init__(self, env, pay):
        super().__init__(env)
        self.pay, self.ended = pay, False

    def reset(self, **keywords):
        self.ended = False
        return super().reset(**keywords)

    def step(self, actions):
        observations, rewards, terminated, truncated, info = super().step(actions)
        rewards, self.ended = np.where(self.ended, self.pay, rewards), terminated | truncated
        return observations, rewards, terminated, truncated, info


def vector(num_envs, of="Recall", mode="NextStep", pay=0, **keywords):
    made = gymnasium.vector.SyncVectorEnv([lambda: globals()[of](**keywords)] * num_envs, autoreset_mode=mode)
    return PaysForResets(made, pay) if pay else made
