"""Runs train the task that the user has defined, and report its returns."""

import pytest
import wrapped_envs
from program import expect_usage_error, run, train
from workloads import evaluated, training_words

import prl

pytestmark = pytest.mark.preloaded("gymnasium")

SOURCE = f"--env py:{wrapped_envs.__file__}"
LEARN = "--preset d4 --hidden 16 --envs 4 --steps-per-round 128 --minibatch 32 --epochs 4 --learning-rate 0.01"


def test_a_policy_from_behind_normalising_wrappers_earns_the_tasks_returns(tmp_path):
    record = train(tmp_path, f"{SOURCE}:normalised", LEARN, "--rounds 12 --final-episodes 4 --save-policy run.policy")
    assert record["curve"][-1]["training_return"] > 150
    assert record["final_evaluation"]["returns"] == [200] * 4
    for name in ("normalised", "Gauge"):
        assert evaluated(tmp_path, f"{SOURCE}:{name}", "--episodes 4") == [200] * 4
    policy = prl.load_policy(tmp_path / "run.policy")
    assert policy.predict([[499], [501]]).tolist() == [0, 1]


def test_normalisation_cannot_be_switched_off_behind_such_a_wrapper(tmp_path):
    outcome = run(training_words(f"{SOURCE}:normalised --normalise-rewards false"), tmp_path)
    expect_usage_error(outcome, "--normalise-rewards")


def test_an_agent_learns_from_a_reward_after_it_has_left(tmp_path):
    # Rollouts of 100 steps end between the action and its reward in most episodes.
    options = "--algorithm ippo --hidden 16 --envs 4 --steps-per-round 400 --minibatch 400 --learning-rate 0.01"
    record = train(tmp_path, f"{SOURCE}:Sower", options, "--epochs 2 --rounds 20 --final-episodes 2")
    assert record["final_evaluation"]["mean"] == pytest.approx(0.9)


def test_a_mask_that_appears_late_in_a_run_stops_it(tmp_path):
    outcome = run(training_words(f"{SOURCE}:Unannounced --env-arg after=1201", LEARN, "--envs 1 --rounds 12"), tmp_path)
    assert outcome.status != 0 and "--action-masks" in outcome.errors
