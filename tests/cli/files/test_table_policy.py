"""A table's greedy policy: its return, its target, its file and its export."""

import discrete_worlds
import gymnasium
import numpy as np
import pytest
from program import read_json, run
from record_schema import faults_of

import prl
from prl import export, plot

MODEL = "--algorithm q-learning --experience model --step-size constant:1"


def record_of(folder, command):
    outcome = run(f"{command} --record run.json".split(), folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "run.json")


@pytest.mark.parametrize(
    "mode", ["", "--collect processes --workers 2 --agreement gossip", "--collect mpi --workers 2"]
)
def test_a_built_in_task_reports_and_saves_the_optimal_policy(tmp_path, mode):
    record = record_of(
        tmp_path, f"train {MODEL} --env CliffWalking-v1 {mode} --local-updates {50 if mode else 1} --save-policy q"
    )
    assert faults_of(record, "tabular") == []
    assert record["final_evaluation"]["mean"] == -13
    assert record_of(tmp_path, "evaluate q")["mean"] == -13
    cliff = gymnasium.make("CliffWalking-v1")
    policy = prl.load_policy(tmp_path / "q", cliff)
    state, _ = cliff.reset()
    for _ in range(13):
        state, _, terminated, _, _ = cliff.step(policy.predict(state))
    assert terminated


def test_a_run_stops_at_its_target_also_when_it_is_resumed_within_the_streak(tmp_path):
    options = f"train {MODEL} --env Taxi-v4 --look-every 5000 --stop-at-return 6"
    whole = record_of(tmp_path, f"{options} --steps 1M")
    assert faults_of(whole, "tabular") == []
    reached = [point["evaluation_return"] >= 6 for point in whole["curve"]]
    assert reached[-6:] == [False, *[True] * 5]
    steps = whole["target"]["steps"]
    assert not record_of(tmp_path, f"{options} --steps {steps - 10000} --checkpoint cut")["target"]["held"]
    resumed = record_of(tmp_path, "train --resume cut --steps 1M --checkpoint held")
    assert (resumed["target"]["steps"], resumed["values_digest"]) == (steps, whole["values_digest"])
    assert plot.learning_curve(resumed, "steps") == plot.learning_curve(whole, "steps")
    assert record_of(tmp_path, "train --resume held --steps 2M")["counts"]["environment_steps"] == 2_000_000


def test_a_record_without_returns_is_plotted_by_its_error(tmp_path):
    record = record_of(tmp_path, f"train {MODEL}")
    assert plot.learning_curve(record, "steps")[1] == [point["error"] for point in record["curve"]]
    assert plot.main([str(tmp_path / "run.json"), "--output", str(tmp_path / "plot.svg")]) == 0


@pytest.mark.preloaded("gymnasium", shared=True)
def test_python_and_the_export_take_the_best_legal_action(tmp_path, capsys):
    world = f"--env py:{discrete_worlds.__file__}:Maze --env-arg layout=nested"
    record_of(tmp_path, f"train --algorithm sarsa {world} --steps 1k --final-episodes 0 --save-policy q")
    assert record_of(tmp_path, f"evaluate q {world} --episodes 8")["mean"] < 0
    export.main([str(tmp_path / "q")])
    program = {}
    exec(capsys.readouterr().out.partition("\n")[2], program)
    policy = prl.load_policy(tmp_path / "q")
    for state in range(discrete_worlds.STATES):
        observation = discrete_worlds.LAYOUTS["nested"][1](state)
        mask = discrete_worlds.mask_of(state)
        best = 10 + np.where(mask, policy.table[state], -np.inf).argmax()
        assert policy.predict(observation, mask) == program["act"](observation, mask) == best
    with pytest.raises(prl.Error):
        policy.state_index({"a": (0, 0), "b": [0, 0]})
