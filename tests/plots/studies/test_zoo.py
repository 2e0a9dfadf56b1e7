"""Final returns beside the published ones."""

import pytest
from study_runs import row_of, with_runs


def seeds(*returns):
    return [{"final_evaluation": {"mean": value}, "curve": []} for value in returns]


def test_the_median_seed_is_compared_with_a_published_return_of_the_same_environment():
    runs = {
        "zoo.returns-ppo-cartpole": seeds(400, 500, 500),
        "zoo.returns-ppo-pendulum": seeds(-300, -215, -100),
        "zoo.returns-trpo-hopper": seeds(1, 2, 3),
    }
    study = with_runs("zoo", runs)
    row = row_of(study.item("returns"), "Pendulum-v1")
    assert [row[heading].value for heading in ("median seed", "worst seed", "best seed")] == [-215, -300, -100]
    figures = [study.by_id(f"{name}:returns").value for name in ("comparisons", "reached", "largest_shortfall")]
    assert figures == pytest.approx([2, 1, 0.25])
