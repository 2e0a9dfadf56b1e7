"""The host passes on raw values from behind normalising wrappers, and asks prl to normalise in their place."""

import tempfile

import gymnasium
import numpy as np
import pytest
from gymnasium import wrappers
from gymnasium.vector import AsyncVectorEnv, SyncVectorEnv
from wrapped_envs import Gauge, clip, normalised

from prl.env_host.batch import Batch
from prl.env_host.errors import ContractError
from prl.env_host.setting import Setting
from prl.env_host.shared_batch import RESET, STEP
from prl.env_host.vec_env import VecEnvAdapter
from prl.env_host.vector_batch import VectorBatch

pytestmark = pytest.mark.usefixtures("warned")


class Counting(gymnasium.Wrapper):
    def step(self, action):
        *result, info = self.env.step(action)
        return *result, info | {"counted": 1}


class Squashing(gymnasium.Wrapper):
    def step(self, action):
        observation, *rest = self.env.step(action)
        return np.tanh(observation), *rest


def around_vector():
    envs = wrappers.vector.NormalizeObservation(SyncVectorEnv([Gauge] * 2))
    envs = wrappers.vector.NormalizeReward(wrappers.vector.TransformObservation(envs, clip))
    return wrappers.vector.ClipReward(envs, -5, 5)


def of_stable_baselines(inside):
    vec_env = pytest.importorskip("stable_baselines3.common.vec_env")
    if inside:
        return VecEnvAdapter(vec_env.SubprocVecEnv([normalised] * 2, "fork"))
    return VecEnvAdapter(vec_env.VecMonitor(vec_env.VecNormalize(vec_env.DummyVecEnv([Gauge] * 2))))


def played(environment):
    """The description, and the sets of the observations and rewards of twelve steps."""
    is_vector = hasattr(environment, "num_envs")
    batch = VectorBatch(environment, Setting(), None) if is_vector else Batch([environment])
    with tempfile.TemporaryFile() as memory:
        memory.truncate(1 << 16)
        shared = batch.map(memory.fileno())
    observations, rewards = set(), set()
    for command in (RESET, *[STEP] * 12):
        np.asarray(shared.commands).fill(command)
        batch.run(shared)
        observations.update(shared.observations.flat)
        rewards.update(shared.rewards)
    environment.close()
    return batch.description, observations, rewards


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
@pytest.mark.parametrize(
    "make",
    [
        normalised,
        lambda: Counting(wrappers.FlattenObservation(wrappers.FrameStackObservation(normalised(), 2))),
        lambda: SyncVectorEnv([normalised] * 2),
        lambda: wrappers.vector.ClipReward(AsyncVectorEnv([normalised] * 2, context="fork"), -1, 1),
        around_vector,
        lambda: of_stable_baselines(inside=True),
        lambda: of_stable_baselines(inside=False),
    ],
)
def test_values_are_raw_and_prl_normalises(make):
    description, observations, rewards = played(make())
    assert (observations, rewards) == ({499, 501}, {0, 50})
    assert description.normalise_observations and description.normalise_rewards and not description.warnings


def test_frozen_statistics_and_inner_clips_belong_to_the_task():
    env = wrappers.NormalizeObservation(wrappers.NormalizeReward(wrappers.ClipReward(Gauge(), 0, 7)))
    env.obs_rms.mean += 500
    env.update_running_mean = False
    description, observations, rewards = played(env)
    assert (observations, rewards) == ({-1, 1}, {0, 7})
    assert description.normalise_rewards and not description.normalise_observations


@pytest.mark.parametrize(
    ("wrap", "name"),
    [
        (lambda env: wrappers.TransformObservation(env, np.tanh, None), "TransformObservation"),
        (lambda env: wrappers.TransformReward(env, lambda reward: reward + 1), "TransformReward"),
        (Squashing, "Squashing"),
    ],
)
def test_another_change_of_normalised_values_is_refused(wrap, name):
    with pytest.raises(ContractError, match=name):
        played(wrap(normalised()))
