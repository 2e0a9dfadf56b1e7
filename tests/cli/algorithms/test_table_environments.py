"""Tables on the environments that people bring from tutorials."""

import numpy as np
import pytest
import tutorial_worlds
from gymnasium import spaces
from program import read_json, run
from tabular_runs import learn

import prl
from prl.env_host.errors import ContractError
from prl.env_host.states import count_states

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)
WORLDS = f"--env py:{tutorial_worlds.__file__}"
Q = f"--algorithm q-learning --steps 2k --final-episodes 4 {WORLDS}"


@pytest.mark.parametrize(
    ("world", "differ"),
    [
        ("random_lake", True),
        ("random_lake --env-arg map_seed=1", False),
        ("Lottery", True),
        ("Island", True),
        ("Lottery --env-arg kind=shown", False),
        ("Lottery --env-arg kind=redrawn", False),
    ],
)
def test_instances_that_are_different_tasks_get_a_warning(tmp_path, world, differ):
    warnings = learn(tmp_path, f"{Q}:{world} --replay-check true")["warnings"]
    assert any("fixed seed" in warning for warning in warnings) == differ


def test_integer_boxes_make_a_table_that_python_can_use(tmp_path):
    assert learn(tmp_path, f"{Q}:Corridor --save-policy table")["final_evaluation"]["mean"] == 1
    policy = prl.load_policy(tmp_path / "table")
    assert policy.table.shape == (25, 2)
    for goal, walker in [(-2, 2), (1, 0), (2, -2), (-1, 0)]:
        row = policy.state_index({"goal": goal, "walker": [walker]})
        assert row == 5 * (goal + 2) + walker + 2
        assert policy.table[row].argmax() == (goal > walker)


def test_each_number_of_a_box_has_its_own_bounds():
    box = spaces.Box(np.array([0, -1]), np.array([2, 5]), dtype=int)
    assert count_states(spaces.Tuple([box, spaces.Box(0, 1, (2,), bool)]), spaces.Discrete(2), ()) == 3 * 7 * 4


@pytest.mark.parametrize(
    ("box", "way_on"),
    [
        (spaces.Box(0, 1, (2,)), "DiscretizeObservation"),
        (spaces.Box(0, np.inf, (2,), int), "finite"),
        (spaces.Box(-(2**62), 2**62, (2,), int), "dqn"),
        (spaces.Box(0, 255, (84, 84, 4), np.uint8), "dqn"),
    ],
)
def test_a_box_that_makes_no_table_is_told_a_way_on(box, way_on):
    with pytest.raises(ContractError, match=way_on):
        count_states(box, spaces.Discrete(2), ())


@pytest.mark.parametrize(
    "world", ["Countdown", "countdowns --env-arg mode=NextStep", "countdowns --env-arg mode=SameStep"]
)
def test_only_a_terminal_observation_may_lie_outside_its_space(tmp_path, world):
    assert learn(tmp_path, f"{Q}:{world}")["final_evaluation"]["mean"] == 3
    outcome = run(f"train {Q}:{world} --env-arg end=truncated".split(), tmp_path)
    assert outcome.status == 1
    assert "Discrete(3" in outcome.errors
    assert world != "Countdown" or "terminated=True" in outcome.errors


def test_a_network_also_ignores_a_terminal_observation(tmp_path):
    outcome = run(f"train {WORLDS}:Countdown --steps-per-round 96 --rounds 1 --record run.json".split(), tmp_path)
    assert outcome.status == 0, outcome.errors
    assert read_json(tmp_path / "run.json")["counts"]["environment_steps"] == 96
