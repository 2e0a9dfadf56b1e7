"""Q-learning and SARSA on the path of the other algorithms: their updates, modes, spaces and checkpoints."""

import json

import discrete_worlds
import numpy as np
import pytest
from discrete_worlds import ACTIONS, LAYOUTS, STATES, mask_of
from program import ROOT, read_json, run
from record_schema import faults_of

import prl

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)
WORLDS = f"py:{discrete_worlds.__file__}"
BOTH = pytest.mark.parametrize("algorithm", ["q-learning", "sarsa"])


def learn(folder, options):
    outcome = run(f"train {options} --progress none --record run.json --save-policy run.policy".split(), folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "run.json")


def textbook_table(logs, algorithm, gamma, epsilon):
    """One agent for each log. They take turns on one table, and know nothing of rollouts."""
    q = np.zeros((STATES, ACTIONS))
    visits = np.zeros_like(q)

    def update(state, action, target):
        visits[state, action] += 1
        q[state, action] += (target - q[state, action]) / visits[state, action] ** 0.7

    for t in range(len(logs[0])):
        for log in logs:
            state, action, reward, following, terminated, truncated = log[t]
            if algorithm == "sarsa" and t > 0 and not any(log[t - 1][4:]):
                update(*log[t - 1][:2], log[t - 1][2] + gamma * q[state, action])
            legal = q[following][mask_of(following) == 1]
            if terminated:
                update(state, action, reward)
            elif algorithm == "q-learning":
                update(state, action, reward + gamma * legal.max())
            elif truncated:
                update(state, action, reward + gamma * ((1 - epsilon) * legal.max() + epsilon * legal.mean()))
    return q


@BOTH
@pytest.mark.parametrize(("layout", "rollout_steps"), [("discrete", 1), ("multi", 5), ("nested", 40)])
def test_the_table_is_that_of_a_numpy_loop_on_the_same_transitions(tmp_path, algorithm, layout, rollout_steps):
    world = f"--env {WORLDS}:Maze --env-arg layout={layout} --env-arg log={tmp_path} --final-episodes 0"
    setting = "--gamma 0.9 --epsilon constant:0.3 --step-size power:0.7 --envs 3 --steps 600"
    learn(tmp_path, f"--algorithm {algorithm} {world} {setting} --steps-per-round {3 * rollout_steps}")
    logs = [list(map(json.loads, (tmp_path / f"{i}.jsonl").read_text().splitlines())) for i in (1, 2, 3)]
    assert len({tuple(step[4:]) for log in logs for step in log}) == 4
    policy = prl.load_policy(tmp_path / "run.policy")
    np.testing.assert_allclose(policy.table, textbook_table(logs, algorithm, 0.9, 0.3), rtol=1e-5)
    member = LAYOUTS[layout][1]
    assert [policy.state_index(member(state)) for state in range(STATES)] == list(range(STATES))
    assert policy.state_index([member(7), member(20)]).tolist() == [7, 20]


@pytest.mark.parametrize("task", [f"sarsa --env {WORLDS}:Maze", "q-learning --env Taxi-v4 --experience rollouts"])
def test_every_mode_ends_with_the_serial_table(tmp_path, task):
    options = f"--algorithm {task} --steps 2k --final-episodes 4"
    serial = learn(tmp_path, options)
    assert faults_of(serial, "train") == []
    for mode in ("3 --collect threads", "2 --collect processes", "2 --collect mpi", "auto"):
        record = learn(tmp_path, f"{options} --workers {mode}")
        assert record["parameters_digest"] == serial["parameters_digest"], mode
        assert record["final_evaluation"] == serial["final_evaluation"], mode
    assert learn(tmp_path, f"{options} --seed 2")["parameters_digest"] != serial["parameters_digest"]


def test_q_learning_walks_along_the_cliff_and_sarsa_keeps_away(tmp_path):
    """Sutton and Barto's example 6.6."""
    cliff = "--env CliffWalking-v1 --experience rollouts"
    assert learn(tmp_path, f"--algorithm q-learning {cliff}")["final_evaluation"]["mean"] == -13
    assert learn(tmp_path, f"--algorithm sarsa {cliff}")["final_evaluation"]["mean"] in (-15, -17)


@pytest.mark.parametrize("schedule", ["pipelined", "async"])
def test_stale_tables_still_lead_to_the_optimal_value(tmp_path, schedule):
    lake = "--env FrozenLake-v1-dry --experience rollouts --step-size constant:1 --epsilon constant:1 --steps 40k"
    learn(tmp_path, f"--algorithm q-learning {lake} --workers 2 --schedule {schedule}")
    assert prl.load_policy(tmp_path / "run.policy").table[0].max() == pytest.approx(0.99**5)


def test_a_vector_environment_is_learned_without_its_reset_steps(tmp_path):
    learn(tmp_path, f"--algorithm q-learning --env {WORLDS}:lakes --step-size constant:1 --steps 8k --final-episodes 0")
    table = prl.load_policy(tmp_path / "run.policy").table
    assert table[0].max() == pytest.approx(0.99**5)
    assert not table[[5, 7, 11, 12, 15]].any()  # nobody acts in a hole or at the goal


@BOTH
def test_a_resumed_run_ends_like_the_whole_one(tmp_path, algorithm):
    options = f"--algorithm {algorithm} --env Taxi-v4 --experience rollouts --epsilon linear:1:0:9000 --rounds 40"
    whole = learn(tmp_path, options)
    learn(tmp_path, f"{options} --stop-after 11 --checkpoint cut")
    assert learn(tmp_path, "--resume cut")["parameters_digest"] == whole["parameters_digest"]


@pytest.mark.parametrize(
    ("options", "way_on"),
    [
        ("--env gym:CartPole-v1", "dqn"),
        ("--env CartPole-v1", "dqn"),
        ("--env CartPole-v1 --workers auto", "dqn"),
        (f"--env {WORLDS}:huge", "dqn"),
        (f"--env {WORLDS}:partly_continuous", "--ignore-keys b"),
        (f"--env {WORLDS}:two_actions", "ppo"),
        ("--env Taxi-v3", "Taxi-v4"),
        ("--env Blackjack-v1", "gym:Blackjack-v1"),
        ("--env gym:Taxi-v4 --agreement gossip", "mpi"),
        ("--env gym:Taxi-v4 --agreement shared", "mpi"),
        ("--env gym:Taxi-v4 --collect gpu", "mpi"),
        ("--env gym:Taxi-v4 --experience model", "built-in"),
        ("--env gym:Taxi-v4 --epsilon 1.1", "constant:E"),
        ("--env gym:Taxi-v4 --learning-rate 0.1", "--step-size"),
        ("--env Taxi-v4 --steps-per-round 4", "--experience rollouts"),
    ],
)
def test_a_refusal_names_a_way_on(tmp_path, options, way_on):
    outcome = run(f"train --algorithm q-learning {options}".split(), tmp_path)
    assert outcome.status == 2
    assert way_on in outcome.errors


def test_an_observation_outside_its_space_never_reaches_the_table(tmp_path):
    outcome = run(f"train --algorithm sarsa --env {WORLDS}:outside_its_space".split(), tmp_path)
    assert outcome.status == 1
    assert "Discrete(3)" in outcome.errors


def test_a_stored_table_still_takes_the_shortest_path_along_the_cliff(tmp_path):
    stored = ROOT / "tests/stored/table.policy"
    assert prl.load_policy(stored).table.shape == (48, 4)
    assert run(["evaluate", str(stored), "--episodes", "1", "--record", "e.json"], tmp_path).status == 0
    assert read_json(tmp_path / "e.json")["returns"] == [-13]
