"""A task behind normalising wrappers, one that module variables define, and a world that pays an agent late."""

import dataclasses

import gymnasium
import numpy as np
from gymnasium import spaces, wrappers


class Gauge(gymnasium.Env):
    """Shows 499 or 501, and pays 50 for naming which. Four steps make an episode, so the best return is 200."""

    observation_space = spaces.Box(0, 1000, (1,))
    action_space = spaces.Discrete(2)

    def show(self):
        self.high = int(self.np_random.integers(2))
        return np.float32([499 + 2 * self.high])

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.show(), {}

    def step(self, action):
        self.steps += 1
        reward = self.pay() * (action == self.high)
        return self.show(), reward, self.steps == 4, False, {}

    def pay(self):
        return 50.0


def clip(values):
    return np.clip(values, -10, 10)


def normalised():
    env = wrappers.NormalizeObservation(Gauge())
    env = wrappers.TransformObservation(env, clip, spaces.Box(-10, 10, (1,)))
    return wrappers.TransformReward(wrappers.NormalizeReward(env), clip)


@dataclasses.dataclass
class Tariff:
    rate: float = 1.0


WAGE = 1.0
RATES = {"day": 1.0}
TARIFF = Tariff()
LOG = None
GENERATOR = np.random.default_rng(0)


class Waged(Gauge):
    """Pays the product of its settings for any action."""

    factor = 1.0

    def __init__(self, rates=RATES, bonus=1.0):
        self.wage = WAGE * rates["day"] * TARIFF.rate * self.factor * bonus

    def step(self, action):
        observation, _, *rest = super().step(action)
        return observation, self.wage, *rest


class Sower:
    """Agent 0 leaves after one step, in which sowing costs 0.2. If it sowed, it gets 2 in the last of 61 steps."""

    possible_agents = (0, 1)

    def observation_space(self, agent):
        return spaces.Discrete(2)

    def action_space(self, agent):
        return spaces.Discrete(2)

    def reset(self, seed=None, options=None):
        self.agents, self.steps = [0, 1], 0
        return {0: 0, 1: 1}, {}

    def step(self, actions):
        assert list(actions) == self.agents
        self.steps += 1
        if self.steps == 1:
            self.sowed = int(actions[0])
        rewards = {0: self.sowed * {1: -0.2, 61: 2.0}.get(self.steps, 0.0), 1: 0.0}
        self.agents = [1] if self.steps < 61 else []
        ended = {agent: agent not in self.agents for agent in actions}
        return {agent: agent for agent in actions}, rewards, ended, dict.fromkeys(ended, False), {}


class Unannounced(Gauge):
    """Its info has an action mask from that step on."""

    def __init__(self, after):
        self.left = after

    def step(self, action):
        self.left -= 1
        return *super().step(action)[:4], {"action_mask": [1, 0]} if self.left < 0 else {"other": 1}
