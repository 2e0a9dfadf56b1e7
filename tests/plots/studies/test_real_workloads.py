"""What the study of real workloads reads from records."""

import math

import pytest
from plots.ppo.learning import held_from

from plots.real_workloads.quantities import last_training_return, step_cost_microseconds


@pytest.mark.parametrize(
    ("returns", "steps"),
    [([9, 9, 0, 9, 9, 9], 3), ([9, 9, 9, 0], 0), ([9, 0, 9, 9], math.inf), ([9], math.inf)],
)
def test_a_target_counts_once_it_is_held(returns, steps):
    record = {"curve": [{"steps": at, "evaluation_return": value} for at, value in enumerate(returns)]}
    assert held_from(record, 9, 3, "steps") == steps


def test_the_last_episodes_count_alike():
    rounds = [(-1000, 50), (10, 75), (None, 0), (30, 25)]
    record = {"curve": [{"training_return": mean, "training_episodes": count} for mean, count in rounds]}
    assert last_training_return(record) == 15


@pytest.mark.parametrize("cost", ["busy:1500us", "busy:1.5ms", "busy:0.0015s"])
def test_a_step_cost_is_read_in_any_unit(cost):
    assert step_cost_microseconds({"configuration": {"step_cost": cost}}) == pytest.approx(1500)
