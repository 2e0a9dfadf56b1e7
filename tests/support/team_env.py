"""A PettingZoo parallel environment whose agents' observations and bounds a test chooses."""

from gymnasium.spaces import Box, Discrete


class Team:
    """Each agent always sees its entry of `sees`. An episode has one step."""

    def __init__(self, sees=(0, 0), bounds=((-1, 1), (-1, 1))):
        self.possible_agents = [f"agent{number}" for number in range(len(sees))]
        self.sees = dict(zip(self.possible_agents, sees, strict=True))
        self.bounds = dict(zip(self.possible_agents, bounds, strict=False))

    def observation_space(self, agent):
        return Discrete(3)

    def action_space(self, agent):
        return Box(*self.bounds.get(agent, (-1, 1)), (1,))

    def reset(self, seed=None):
        self.agents = list(self.possible_agents)
        return self.sees, {}

    def step(self, actions):
        self.agents = []
        return self.sees, dict.fromkeys(actions, 0.0), dict.fromkeys(actions, True), {}, {}
