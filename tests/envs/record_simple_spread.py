"""Records mpe2's simple_spread_v4 for simple_spread_test.cpp: record_simple_spread.py FOLDER.

A row has the episode's step, positions of agents and landmarks, actions, and then observations and rewards.
"""

import sys
from pathlib import Path

import numpy as np
from mpe2 import simple_spread_v4

if __name__ == "__main__":
    environment, random, rows = simple_spread_v4.parallel_env(), np.random.default_rng(1), []
    for episode in range(60):
        environment.reset(seed=episode)
        world, agents, step = environment.unwrapped.world, environment.possible_agents, 0
        while environment.agents:
            places = np.concatenate([entity.state.p_pos for entity in [*world.agents, *world.landmarks]])
            actions = random.integers(0, 5, len(agents))
            observations, rewards, *_ = environment.step(dict(zip(agents, actions, strict=True)))
            rows.append(
                [step, *places, *actions, *np.ravel([observations[a] for a in agents]), *map(rewards.get, agents)]
            )
            step += 1
    lines = [",".join(f"c{i}" for i in range(len(rows[0]))), *(",".join(float(x).hex() for x in row) for row in rows)]
    Path(sys.argv[1]).mkdir(parents=True, exist_ok=True)
    (Path(sys.argv[1]) / "simple_spread.csv").write_text("\n".join(lines) + "\n")
