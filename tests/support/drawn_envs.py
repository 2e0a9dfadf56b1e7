"""Environments whose spaces, masks and wrappers are drawn from a number."""

import random
import zlib

import gymnasium
import numpy as np
from gymnasium import spaces
from gymnasium.vector import AutoresetMode, SyncVectorEnv


def _nested(draw, leaf, depth=2):
    kind = draw.choice(["leaf", "dict", "tuple"]) if depth else "leaf"
    if kind == "leaf":
        return leaf()
    parts = [_nested(draw, leaf, depth - 1) for _ in range(draw.randint(1, 3))]
    # A list of pairs keeps the keys unsorted.
    return (
        spaces.Tuple(parts) if kind == "tuple" else spaces.Dict(list(zip(draw.sample("abcd", 4), parts, strict=False)))
    )


def _observed(draw):
    return draw.choice(
        [
            spaces.Box(-1, 1, draw.choice([(), (1,), (2,), (2, 3), (1, 3), (3, 1)])),
            spaces.Box(0, 255, draw.choice([(5, 4, 1), (2, 4, 5)]), np.uint8),
            spaces.Discrete(3, start=draw.choice([0, -2])),
            spaces.MultiDiscrete([2, 3], start=[1, 0]),
            spaces.MultiBinary((2, 2)),
        ]
    )


def _chosen(draw):
    return draw.choice([spaces.Discrete(3, start=draw.choice([0, 5])), spaces.MultiDiscrete([3, 2], start=[0, 1])])


def _counts(space):
    if isinstance(space, spaces.Dict | spaces.Tuple):
        return [
            count for part in (space.values() if isinstance(space, spaces.Dict) else space) for count in _counts(part)
        ]
    return [int(space.n)] if isinstance(space, spaces.Discrete) else space.nvec.tolist()


def _mask_space(space, form):
    if form != "flat" and isinstance(space, spaces.Dict):
        return spaces.Dict([(key, _mask_space(part, "flat")) for key, part in reversed(list(space.items()))])
    if form == "named":
        return spaces.Dict({f"part {i}": spaces.MultiBinary(count) for i, count in enumerate(_counts(space))})
    if form == "parts":
        return spaces.Tuple([spaces.MultiBinary(count) for count in _counts(space)])
    return spaces.MultiBinary(sum(_counts(space)))


class Drawn(gymnasium.Env):
    """Its reward is a hash of the action, and an illegal action raises. With `script`, every episode is the same."""

    def __init__(self, number, script=False):
        draw = random.Random(number)
        self.script, self.seen = script, _nested(draw, lambda: _observed(draw))
        continuous = draw.random() < 0.2
        self.action_space = spaces.Box(-2, 1, (2, 1)) if continuous else _nested(draw, lambda: _chosen(draw), 1)
        self.source = None if continuous else draw.choice([None, "info", "observation", "method"])
        self.observation_space = self.seen
        if self.source:
            self.masks = _mask_space(self.action_space, draw.choice(["flat", "parts", "named"]))
        if self.source == "observation":
            self.observation_space = spaces.Dict([("seen", self.seen), ("action_mask", self.masks)])
        if self.source == "method":
            self.action_masks = lambda: self.mask

    def look(self):
        self.seen.seed(int(self.np_random.integers(1000)))
        seen = self.seen.sample()
        if not self.source:
            return seen, {}
        parts = [
            np.roll(np.arange(count) < count - 1, self.np_random.integers(count))
            for count in _counts(self.action_space)
        ]
        self.legal = np.concatenate(parts).astype(np.int8)
        in_order = self.masks
        if isinstance(in_order, spaces.Dict) and isinstance(self.action_space, spaces.Dict):
            in_order = spaces.Dict([(key, self.masks[key]) for key in self.action_space])
        self.mask = spaces.unflatten(in_order, self.legal)
        if self.source == "observation":
            return {"seen": seen, "action_mask": self.mask}, {}
        return seen, {"action_mask": self.mask} if self.source == "info" else {}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=0 if self.script else seed)
        self.left = 12 if self.script else self.np_random.integers(1, 5)
        return self.look()

    def step(self, action):
        assert self.action_space.contains(action)
        flat = spaces.flatten(self.action_space, action)
        assert not self.source or (flat <= self.legal).all(), "an illegal action"
        reward = float(flat.sum() if isinstance(self.action_space, spaces.Box) else zlib.crc32(flat.astype(bool)) % 97)
        self.left -= 1
        cut = self.left == 0 and bool(self.np_random.integers(2))
        observation, info = self.look()
        return observation, reward, self.left == 0 and not cut, cut, info | {"left": {"paid": reward}}


def single(number, script=False):
    wrap = random.Random(-number).choice(
        [
            lambda env: env,
            gymnasium.wrappers.OrderEnforcing,
            lambda env: gymnasium.wrappers.TimeLimit(env, 12 if script else 3),
        ]
    )
    return wrap(Drawn(number, script))


def vector(num_envs, number, script=False, same_step=None):
    draw = random.Random(f"vector {number}")
    same_step = draw.random() < 0.5 if same_step is None else same_step
    mode = AutoresetMode.SAME_STEP if same_step else AutoresetMode.NEXT_STEP
    envs = SyncVectorEnv([lambda: single(number, script)] * num_envs, autoreset_mode=mode)
    for wrapper in (gymnasium.wrappers.vector.RecordEpisodeStatistics, gymnasium.wrappers.vector.DictInfoToList):
        envs = wrapper(envs) if draw.random() < 0.4 else envs
    return envs


class Panel(gymnasium.Env):
    """Pays the action times the first dial. `keys` orders the dials, whose values stay the same."""

    action_space = spaces.Discrete(2)

    def __init__(self, keys="xy", width=1, high=1.0):
        self.observation_space = spaces.Dict([(key, spaces.Box(-1, high, (width,))) for key in keys])
        self.width = width

    def look(self):
        self.dials = dict(zip("xyz", self.np_random.uniform(-1, 1, (3, self.width)).astype(np.float32), strict=True))
        return {key: self.dials[key] for key in self.observation_space}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.left = 8
        return self.look(), {}

    def step(self, action):
        reward, self.left = float(action * self.dials["x"][0]), self.left - 1
        return self.look(), reward, self.left == 0, False, {}
