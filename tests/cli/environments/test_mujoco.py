"""Native MuJoCo in the runner. tests/envs/mujoco_test.cpp compares its steps with Gymnasium's."""

from importlib.util import find_spec
from pathlib import Path

import pytest
from program import expect_usage_error, run, train, train_beside_slow_worker
from workloads import MPI, NORMALISE, PROCESSES, THREADS, evaluated

SHORT = f"--rounds 4 --max-episode-steps 50 --shards 2 {NORMALISE}"


@pytest.mark.parametrize(
    ("name", "mode"),
    [
        ("HalfCheetah-v5", THREADS),
        ("Hopper-v5", f"{PROCESSES} --agreement all-reduce"),
        ("Walker2d-v5", f"{PROCESSES} --inference learner"),
        ("Ant-v5", MPI),
        ("InvertedPendulum-v5", f"{MPI} --agreement all-reduce"),
    ],
)
def test_a_parallel_run_resumes_exactly_and_leaves_no_log(tmp_path, name, mode):
    whole = train(tmp_path, f"--env {name}", SHORT)
    train(tmp_path, f"--env {name}", SHORT, mode, "--checkpoint kept --checkpoint-every 2 --stop-after 2")
    resumed = train(tmp_path, f"--env {name}", SHORT, "--resume kept")
    assert (resumed["parameters_digest"], resumed["counts"]) == (whole["parameters_digest"], whole["counts"])
    assert resumed["warnings"] == []
    assert {path.name for path in tmp_path.iterdir()} == {"kept", "record.json"}


@pytest.mark.parametrize("mode", [THREADS, PROCESSES, MPI])
def test_environments_move_to_faster_workers_unchanged(tmp_path, mode):
    balanced = train_beside_slow_worker(tmp_path, 20, "--env Ant-v5", SHORT, mode, "--step-cost wait:200us")
    assert len(balanced["divisions"]) > 1
    assert balanced["parameters_digest"] == train(tmp_path, "--env Ant-v5", SHORT)["parameters_digest"]


def test_a_changed_model_is_simulated_as_it_is_written(tmp_path):
    original = (Path(find_spec("gymnasium").origin).parent / "envs/mujoco/assets/hopper.xml").read_text()

    def digest_with(addition):
        (tmp_path / "hopper.xml").write_text(original.replace("</mujoco>", f"{addition}</mujoco>"))
        models = {"PRL_MUJOCO_MODELS": str(tmp_path)}
        return train(tmp_path, "--env Hopper-v5", SHORT, environment=models)["parameters_digest"]

    with_listed_contacts = digest_with("")
    assert digest_with("<!-- This file takes the plain path. -->") == with_listed_contacts
    # A list of contacts would override this exclusion.
    assert digest_with('<contact><exclude body1="world" body2="foot"/></contact>') != with_listed_contacts


TIMED_ENVIRONMENT = """
import itertools, gymnasium, mujoco

class Timed(gymnasium.Wrapper):
    def __init__(self, own_timer):
        super().__init__(gymnasium.make("InvertedPendulum-v5"))
        self.own_timer = own_timer
        if own_timer:
            mujoco.set_mjcb_time(itertools.count(0.0).__next__)

    def step(self, action):
        result = super().step(action)
        assert (self.unwrapped.data.timer[0].duration > 0) == self.own_timer
        return result
"""


@pytest.mark.parametrize("own_timer", [0, 1])
def test_only_a_users_own_timer_runs_in_python(tmp_path, own_timer):
    (tmp_path / "timed.py").write_text(TIMED_ENVIRONMENT)
    options = f"--env py:timed.py:Timed --env-arg own_timer={own_timer} --envs 2 --steps-per-round 64 --rounds 1"
    assert train(tmp_path, options)["counts"]["rounds"] == 1


def test_a_policy_trained_natively_balances_gymnasiums_pendulum(tmp_path):
    words = "train --env InvertedPendulum-v5 --preset cleanrl --steps 60000 --save-policy run.policy"
    assert run(words.split(), tmp_path).status == 0
    assert evaluated(tmp_path, "--episodes 3") == [1000] * 3
    assert evaluated(tmp_path, "--episodes 3 --env gym:InvertedPendulum-v5") == [1000] * 3


@pytest.mark.parametrize("variable", ["PRL_MUJOCO_LIBRARY", "PRL_MUJOCO_MODELS"])
def test_everything_else_works_without_mujoco(tmp_path, variable):
    missing = {variable: str(tmp_path / "missing")}
    expect_usage_error(run(["train", "--env", "Hopper-v5"], tmp_path, environment=missing), variable)
    assert "Hopper-v5" in run(["list"], tmp_path, environment=missing).output
    assert train(tmp_path, "--rounds 1", environment=missing)["counts"]["rounds"] == 1
