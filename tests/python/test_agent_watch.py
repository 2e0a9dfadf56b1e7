"""A world warns of agents that its shared policy cannot tell apart."""

import numpy as np
import pytest
from program import ROOT, read_json, run
from team_env import Team

import prl
from prl.env_host import warn
from prl.env_host.world import World


@pytest.fixture
def warnings_of(monkeypatch):
    monkeypatch.setattr(warn, "unsent", [])
    monkeypatch.setattr(warn, "_raised", set())

    def play(team, deviation=1.0):
        world = World(team)
        random = np.random.default_rng(1)
        for _ in range(120):
            world.reset()
            world.step(random.normal(0, deviation, world.action_space.shape).astype(np.float32))
        return dict(warn.unsent)

    return play


@pytest.mark.parametrize(("sees", "twin"), [((0, 0), "agent1"), ((1, 2, 1), "agent2")])
def test_agents_with_identical_observations_are_named(warnings_of, sees, twin):
    text = warnings_of(Team(sees))[warn.Kind.IDENTICAL_AGENTS]
    assert "agent0" in text and twin in text and "PaddedAgents" in text


@pytest.mark.parametrize(
    ("team", "policy"),
    [
        (Team(sees=(0, 1)), {}),
        (Team(sees=(0,)), {}),
        (prl.PaddedAgents(Team()), {}),
        (Team(), {"deviation": 0.0}),
    ],
)
def test_a_sound_world_gets_no_warning(warnings_of, team, policy):
    assert warnings_of(team, **policy) == {}


def test_the_warning_reaches_the_record(tmp_path):
    options = "--algorithm ippo --envs 1 --steps 128 --steps-per-round 128 --final-episodes 0 --record r.json"
    team = f"py:{ROOT}/tests/support/team_env.py:Team"
    assert run(["train", "--env", team, *options.split()], tmp_path).status == 0
    assert any("PaddedAgents" in warning for warning in read_json(tmp_path / "r.json")["warnings"])
