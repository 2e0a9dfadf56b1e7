"""Agents with unequal spaces share a policy, and each one's return is reported."""

import numpy as np
import pytest
from brought_envs import Rivals
from program import ROOT, read_json, run, train
from record_schema import faults_of

import prl

pytestmark = pytest.mark.preloaded("gymnasium")
RIVALS = f"--env py:{ROOT}/tests/support/brought_envs.py:Rivals"


@pytest.mark.parametrize(
    ("algorithm", "sees", "acts"), [("ippo", "vector,vector", "two,five"), ("mappo", "five,wide", "two,pair")]
)
def test_each_agent_learns_its_own_best_action(tmp_path, algorithm, sees, acts):
    world = f"{RIVALS} --env-arg sees={sees} --env-arg acts={acts}"
    options = f"--algorithm {algorithm} --steps 4096 --minibatch 64 --final-episodes 11 --save-policy p"
    best = pytest.approx({"left": 3.4, "right": -3.4})
    assert train(tmp_path, world, options)["agent_returns"] == best
    run(f"evaluate p {world} --episodes 3 --workers 2 --record e.json".split(), tmp_path)
    assert read_json(tmp_path / "e.json")["agent_returns"] == best
    with pytest.raises(prl.Error, match="PaddedAgents"):
        prl.load_policy(tmp_path / "p", Rivals(sees, acts))
    env = prl.PaddedAgents(Rivals(sees, acts))
    policy = prl.load_policy(tmp_path / "p", env)
    actions = {agent: policy.predict(seen) for agent, seen in env.reset()[0].items()}
    assert env.step(actions)[1]["left"] == pytest.approx(1.7)


@pytest.mark.parametrize(("rescale", "of_left"), [(False, 1.0), (True, 0.75)])
def test_continuous_actions_keep_to_each_agents_bounds(rescale, of_left):
    env = prl.PaddedAgents(Rivals(acts="vector,wide"), rescale)
    env.reset()
    rewards = env.step(dict.fromkeys(env.agents, np.full(4, 2, np.float32)))[1]
    assert rewards["left"] == pytest.approx(1 + 3 * of_left - 0.8)


def test_a_run_without_evaluations_reports_each_agent(tmp_path):
    outcome = run(f"train --algorithm ippo {RIVALS} --rounds 1 --record r.json".split(), tmp_path)
    returns = read_json(tmp_path / "r.json")["agent_returns"]
    assert returns["left"] == -returns["right"] > 1
    assert faults_of(read_json(tmp_path / "r.json"), "train") == []
    assert "left " in outcome.output and "right -" in outcome.output
    assert "agent_returns" not in train(tmp_path, f"--algorithm ippo {RIVALS} --rounds 1 --final-episodes 0")


@pytest.mark.parametrize("world", ["simple_spread_v4", "py:mpe2.simple_speaker_listener_v4:parallel_env"])
def test_the_agents_returns_average_to_the_worlds_in_any_mode(tmp_path, world):
    options = f"--algorithm mappo --env {world} --rounds 2 --final-episodes 3"
    serial = train(tmp_path, options)
    assert np.mean(list(serial["agent_returns"].values())) == pytest.approx(serial["final_evaluation"]["mean"])
    assert train(tmp_path, options, "--collect processes --workers 2")["agent_returns"] == serial["agent_returns"]
