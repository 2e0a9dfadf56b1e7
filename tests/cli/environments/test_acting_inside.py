"""A policy that runs inside the environments' interpreter learns what it learns with a request for each step."""

import pytest
from program import PRL, run, train

pytestmark = pytest.mark.skipif(not (PRL.parent / "lib/libprl_acting.so").exists(), reason="sanitizers leave it out")

# It notes whether the library is loaded, and may round as a library built with other flags could make it.
SOURCE = """
import ctypes, ctypes.util, pathlib, platform
import gymnasium

class Noting(gymnasium.Wrapper):
    def close(self):
        if "libprl_acting" in pathlib.Path("/proc/self/maps").read_text():
            pathlib.Path("loaded").touch()

def make(name, rounds_up=False):
    made = Noting(gymnasium.make(name))
    if rounds_up:
        upward = {"x86_64": 0x800, "aarch64": 0x400000}[platform.machine()]
        assert ctypes.CDLL(ctypes.util.find_library("m")).fesetround(upward) == 0
    return made
"""


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("Taxi-v4", "--recurrent lstm --max-episode-steps 7 --steps-per-round 512"),
        ("Pendulum-v1", "--sde true --normalise-observations true --env-arg rounds_up=true"),
        ("CartPole-v1", "--algorithm dqn --steps-per-round 64 --learning-starts 0"),
    ],
)
@pytest.mark.preloaded("gymnasium")
def test_it_is_bitwise_identical_and_falls_back_where_the_library_cannot_be_loaded(tmp_path, name, options):
    (tmp_path / "noting.py").write_text(SOURCE)
    words = f"--env py:noting.py:make --env-arg name={name} --rounds 3 --final-episodes 0 {options}"
    outside = train(tmp_path, words, environment={"PRL_ACTING_LIBRARY": str(tmp_path / "noting.py")})
    assert not (tmp_path / "loaded").exists()
    inside = train(tmp_path, words)
    assert (tmp_path / "loaded").exists()
    assert (inside["parameters_digest"], inside["counts"]) == (outside["parameters_digest"], outside["counts"])


# From step 20 on, which is past every trial of the first steps, it gives its results in unusual forms or has a fault.
VARYING = """
import collections, gymnasium, numpy as np

OBSERVATIONS = [np.copy, lambda values: np.repeat(values, 2)[::2], np.copy, lambda values: values.astype(">f4"), list]
REWARDS = [float, int, np.float32, lambda reward: np.array([reward])]
STEP_FAULTS = {
    "short": lambda result: (result[0][:1], *result[1:]),
    "matrix": lambda result: (result[0].reshape(2, 1), *result[1:]),
    "nan": lambda result: (result[0] * np.nan, *result[1:]),
    "reward": lambda result: (result[0], None, *result[2:]),
    "flags": lambda result: (*result[:3], np.zeros(2, bool), {}),
    "four": lambda result: result[:4],
    "raises": lambda result: 1 / 0,
}
RESET_FAULTS = {"info": lambda result: (result[0], 7), "bare": lambda result: result[0], "fails": lambda result: 1 / 0}
RESET_FAULTS["unpacks"] = lambda result: [info for _, _, _, _, info in [range(4)]]

class DoubledReward(tuple):
    def __iter__(self):
        return iter((self[0], 2 * self[1], *self[2:]))

class Varying(gymnasium.Env):
    action_space = gymnasium.spaces.Discrete(3, start=-1)

    def __init__(self, fault="", dtype="float32"):
        self.fault, self.steps = fault, 0
        self.observation_space = gymnasium.spaces.Box(-1, 1, (2,), dtype)

    def observe(self):
        return self.np_random.uniform(-1, 1, 2).astype(self.observation_space.dtype)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        if self.steps < 20:
            return self.observe(), {}
        if self.fault:
            return RESET_FAULTS.get(self.fault, tuple)((self.observe(), {}))
        return self.observe(), [{}, None, collections.UserDict()][self.steps % 3]

    def step(self, action):
        self.steps += 1
        result = (self.observe(), float(action), np.bool_(self.steps % 7 == 0), self.steps % 11 == 0, {})
        if self.steps < 20:
            return result
        if self.fault:
            return STEP_FAULTS.get(self.fault, tuple)(result)
        observation = OBSERVATIONS[self.steps % 5](result[0])
        container = {0: list, 1: DoubledReward}.get(self.steps % 13, tuple)
        return container((observation, REWARDS[self.steps % 4](action), *result[2:]))
"""
VARYING_RUN = "--env py:varying.py:Varying --action-masks false --envs 4 --steps-per-round 512 --rounds 2"
SINGLE_STEPS = {"PRL_ACTING_LIBRARY": ""}


@pytest.mark.parametrize("options", ["", "--max-episode-steps 5", "--env-arg dtype=float64"])
@pytest.mark.preloaded("gymnasium")
def test_the_library_stores_results_of_every_form_as_python_does(tmp_path, options):
    (tmp_path / "varying.py").write_text(VARYING)
    words = f"{VARYING_RUN} --final-episodes 0 {options}"
    outside = train(tmp_path, words, environment=SINGLE_STEPS)
    inside = train(tmp_path, words)
    assert (inside["parameters_digest"], inside["counts"]) == (outside["parameters_digest"], outside["counts"])


FAULTS = {
    "short": "shape (1,)",
    "matrix": "shape (2, 1)",
    "nan": "NaN",
    "reward": "reward",
    "flags": "an array as terminated or truncated",
    "four": "4 values",
    "raises": "ZeroDivisionError",
    "info": "(observation, info)",
    "bare": "(observation, info)",
    "fails": "ZeroDivisionError",
    "unpacks": "in reset",
}


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.preloaded("gymnasium")
def test_a_fault_in_the_library_s_steps_is_named(tmp_path, fault):
    (tmp_path / "varying.py").write_text(VARYING)
    outcome = run(["train", *VARYING_RUN.split(), "--env-arg", f"fault={fault}"], tmp_path)
    assert outcome.status == 1
    assert FAULTS[fault] in outcome.errors
