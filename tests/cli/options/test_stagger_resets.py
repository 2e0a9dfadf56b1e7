"""--stagger-resets: first episodes are truncated at different lengths, and are left out of the returns."""

import pytest
from kept_runs import what_is_learned
from program import digest, expect_usage_error, run, serial_digest, train

STAGGERED = "--stagger-resets true"
# An untrained car never reaches the goal, so each episode has 200 steps and a return of -200.
CAR = "--env MountainCar-v0 --envs 8 --steps-per-round 200 --rounds 16 --minibatch 100 --epochs 1"
GPU = "--preset fast --hidden 64,64 --collect gpu --gpu-kernels host --gpu-learner"
CHEETAH = "--env HalfCheetah-v5 --max-episode-steps 40 --envs 4 --steps-per-round 64 --rounds 4 --minibatch 32"

COUNTER = """
import gymnasium
import numpy as np

class Counter(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(0, 100, (1,))
    action_space = gymnasium.spaces.Discrete(2)

    def __init__(self, declared=None):
        self.spec = gymnasium.envs.registration.EnvSpec("Counter", max_episode_steps=declared)

    def reset(self, seed=None, options=None):
        self.steps = 0
        return np.zeros(1, np.float32), {}

    def step(self, action):
        self.steps += 1
        return np.full(1, self.steps, np.float32), 1.0, self.steps == 30, False, {}

class Uneven(Counter):
    def __init__(self, worker_index=0):
        super().__init__()
        self.longer = worker_index % 2

    def reset(self, seed=None, options=None):
        result = super().reset()
        self.steps = -self.longer
        return result

def batch(num_envs=1):
    return gymnasium.make_vec("CartPole-v1", num_envs)
"""


def returns_of(record):
    return {point["training_return"] for point in record["curve"]} - {None}


def phase_warnings(record):
    return [warning for warning in record["warnings"] if "--stagger-resets" in warning]


@pytest.mark.parametrize(
    "mode",
    [
        "",
        "--env gym:MountainCar-v0",
        "--collect processes --workers 2 --agreement all-reduce",
        "--collect processes --workers 2 --agreement server",
        f"{GPU} libtorch",
        f"{GPU} kernels",
    ],
)
def test_whole_episodes_end_one_after_the_other(tmp_path, mode):
    record = train(tmp_path, CAR, STAGGERED, mode)
    assert [point["training_episodes"] for point in record["curve"]] == [0] * 8 + [1] * 8
    assert returns_of(record) == {-200}
    assert not phase_warnings(record)


@pytest.mark.parametrize("mode", ["--algorithm vtrace", "--algorithm a2c --agreement hogwild", "--algorithm dqn"])
def test_asynchronous_runs_report_no_shortened_episode(tmp_path, mode):
    options = "--env MountainCar-v0 --envs 8 --steps-per-round 200 --rounds 16 --collect threads --workers 2"
    assert returns_of(train(tmp_path, options, "--schedule async", STAGGERED, mode)) == {-200}


@pytest.mark.parametrize(
    ("task", "mode"),
    [
        (CAR, "--collect threads --workers 3 --grain 1"),
        (CAR, "--collect processes --workers 3 --inference learner"),
        (CAR, "--collect mpi --workers 2"),
        (f"{CAR} --preset fast --hidden 64,64", f"{GPU} processor"),
        (CHEETAH, "--collect processes --workers 2 --balance speed"),
        (f"{CAR} --env gym:MountainCar-v0", "--collect processes --workers 2 --inference learner"),
    ],
)
def test_modes_are_bitwise_identical(tmp_path, task, mode):
    assert digest(tmp_path, task, STAGGERED, mode) == serial_digest(tmp_path, task, STAGGERED)


@pytest.mark.parametrize("task", [CAR, CHEETAH, f"{CAR} {GPU} processor"])
def test_a_run_resumes_within_its_first_episodes(tmp_path, task):
    whole = train(tmp_path, task, STAGGERED)
    assert whole["parameters_digest"] != digest(tmp_path, task)
    train(tmp_path, task, STAGGERED, "--checkpoint run.checkpoint --stop-after 1")
    assert what_is_learned(train(tmp_path, task, "--resume run.checkpoint")) == what_is_learned(whole)


def test_later_episodes_may_outlast_a_declared_limit_also_after_a_resume(tmp_path):
    (tmp_path / "counter.py").write_text(COUNTER)
    task = f"{CAR} --env py:counter.py:Counter --env-arg declared=16"
    train(tmp_path, task, STAGGERED, "--checkpoint run.checkpoint --stop-after 4")
    assert returns_of(train(tmp_path, task, "--resume run.checkpoint")) == {30}


@pytest.mark.parametrize(
    "options", ["--algorithm reinforce", "--env py:counter.py:Counter", "--env py:counter.py:batch"]
)
def test_it_is_refused_where_it_cannot_apply(tmp_path, options):
    (tmp_path / "counter.py").write_text(COUNTER)
    expect_usage_error(run(f"train --env CartPole-v1 {STAGGERED} {options}".split(), tmp_path), "--stagger-resets")


@pytest.mark.parametrize(
    ("options", "warnings"),
    [
        (CAR, 1),
        (f"{CAR} --warmup-rounds 6", 1),
        ("--algorithm a3c --env MountainCar-v0 --steps-per-round 40 --rounds 100", 1),
        ("--algorithm a3c --env CartPole-v1 --steps-per-round 40 --rounds 100", 0),
        (f"{CAR} --steps-per-round 800", 0),
        (f"{CAR} --steps-per-round 800 --warmup-rounds 7", 0),
        (f"{CAR} --env CartPole-v1 --envs 100", 0),
        ("--algorithm dqn --env MountainCar-v0 --envs 8 --steps-per-round 200 --rounds 16", 0),
    ],
)
def test_short_on_policy_rollouts_of_episodes_in_phase_get_a_warning(tmp_path, options, warnings):
    assert len(phase_warnings(train(tmp_path, options))) == warnings


@pytest.mark.parametrize(("limit", "warnings"), [(1000, 1), (30, 0)])
def test_staggering_over_a_limit_far_beyond_the_episodes_gets_a_warning(tmp_path, limit, warnings):
    (tmp_path / "counter.py").write_text(COUNTER)
    task = f"--env py:counter.py:Counter --envs 8 --steps-per-round 40 --rounds 16 --max-episode-steps {limit}"
    found = phase_warnings(train(tmp_path, task, STAGGERED))
    assert len(found) == warnings
    assert all("--max-episode-steps" in warning for warning in found)


def test_episodes_that_end_in_neighbouring_rollouts_get_a_warning(tmp_path):
    (tmp_path / "counter.py").write_text(COUNTER)
    assert phase_warnings(train(tmp_path, "--env py:counter.py:Uneven --envs 8 --steps-per-round 16 --rounds 17"))


def test_a_table_says_why_it_has_no_such_option(tmp_path):
    outcome = run(f"train --algorithm q-learning {STAGGERED}".split(), tmp_path)
    expect_usage_error(outcome, "--stagger-resets")
    assert "rollouts" in outcome.errors
