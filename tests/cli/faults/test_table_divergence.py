"""Only the written cells of a table are checked and kept after a round, and a divergence must still be noticed."""

import re

import numpy as np
import pytest
from program import read_json, run

import prl

OVERFLOWING = """
import gymnasium


class Env(gymnasium.Env):
    observation_space = gymnasium.spaces.Discrete(50)
    action_space = gymnasium.spaces.Discrete(2)
    steps = 0

    def reset(self, *, seed=None, options=None):
        return 0, {}

    def step(self, action):
        self.steps += 1
        return min(self.steps, 20), 3e38 if self.steps > 20 else 1.0, False, False, {}
"""


@pytest.mark.preloaded("gymnasium")
def test_an_overflowing_table_ends_the_run_with_the_table_of_the_round_before(tmp_path):
    (tmp_path / "overflowing.py").write_text(OVERFLOWING)
    words = "train --algorithm q-learning --env py:overflowing.py:Env --envs 1 --steps-per-round 4 --rounds 50"
    words += " --step-size constant:1 --epsilon constant:1 --final-episodes 0"
    outcome = run(f"{words} --save-policy last --record run.json".split(), tmp_path)
    assert outcome.status != 0
    diverged = int(re.search(r"round (\d+)", read_json(tmp_path / "run.json")["error"])[1])
    assert diverged == 6
    assert run(f"{words} --stop-after {diverged - 1} --save-policy before".split(), tmp_path).status == 0
    table = prl.load_policy(tmp_path / "last").table
    assert table.sum() == 20
    np.testing.assert_array_equal(table, prl.load_policy(tmp_path / "before").table)
