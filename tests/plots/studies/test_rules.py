"""V-trace's gain over the lags, and the target of each task."""

import pytest
from study_runs import row_of, with_runs


def run(evaluation):
    return {
        "curve": [{"steps": 100 * number, "seconds": number, "evaluation_return": evaluation} for number in range(1, 6)],
        "counts": {"environment_steps": 500},
        "final_evaluation": {"mean": evaluation},
        "steps_per_second": 100.0,
    }


def test_the_gain_is_the_mean_over_the_lags_above_zero():
    runs = {}
    for lag, gain in {0: 300, 1: 0, 4: 0, 16: 10, 64: 70}.items():
        runs[f"rules.lag-corrected-{lag}"] = [run(100 * seed + gain) for seed in range(3)]
        runs[f"rules.lag-uncorrected-{lag}"] = [run(100 * seed) for seed in range(3)]
    study = with_runs("rules", runs)
    (gain,) = study.call(study.file.derived)
    assert [gain.value, gain.low, gain.high] == pytest.approx([20] * 3)
    del runs["rules.lag-corrected-4"]
    assert not list(with_runs("rules", runs).call(study.file.derived))


def test_each_task_has_its_own_target():
    runs = {f"rules.learning-ppo-{task}": [run(-150)] for task in ("cartpole", "acrobot", "pendulum")}
    table = with_runs("rules", runs).item("learning")
    assert [held.value for held in table.column("seeds that held the target")] == [0, 0, 1]
    assert row_of(table, "PPO")["steps to the target"].estimate.limit == 500
