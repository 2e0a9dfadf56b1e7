"""A vector environment gives the learner the transitions of its members. PRL_DRAWS=1000 tries more of them."""

import dataclasses
import os
import tempfile
import types

import drawn_envs
import gymnasium
import numpy as np
import pytest
from gymnasium.vector import AutoresetMode, SyncVectorEnv

from prl.env_host import warn
from prl.env_host.actions import head_of
from prl.env_host.batch import Batch
from prl.env_host.errors import ContractError
from prl.env_host.setting import Setting
from prl.env_host.shared_batch import RESET, RESET_STEP, STEP, TERMINATED
from prl.env_host.vec_env import VecEnvAdapter
from prl.env_host.vector_batch import VectorBatch

COUNT, STEPS = 3, 8
SETTING = Setting(masks="auto", images="auto", info_keys=("left.paid",))
pytestmark = pytest.mark.usefixtures("warned")


def legal_action(description, row, step):
    kind, counts = head_of(description.action_space)
    if kind == "box":
        return np.sin(np.arange(counts[0]) + step)
    mask = row[description.observation_size :] if description.mask_source != "none" else np.ones(sum(counts))
    legal = map(np.flatnonzero, np.split(mask, np.cumsum(counts)[:-1]))
    return [choices[step % len(choices)] for choices in legal]


def transitions(batch, keys=SETTING.info_keys):
    """Of each environment, as the recorder takes them: without reset steps, with a truncation's final observation."""
    description, seen = batch.description, [[] for _ in range(COUNT)]
    with tempfile.TemporaryFile() as memory:
        memory.truncate(1 << 16)
        shared = batch.map(memory.fileno())
    for i in range(COUNT):
        shared.commands[i], shared.seeds[i] = RESET, 10 + i
    batch.run(shared)
    while min(map(len, seen)) < STEPS:
        before = shared.observations.copy()
        for i in range(COUNT):
            shared.commands[i], shared.actions[i] = STEP, legal_action(description, before[i], len(seen[i]))
        batch.run(shared)
        for i, end in enumerate(shared.ends):
            final = (
                shared.final_observations[i, : description.observation_size].tobytes()
                if end and not end & TERMINATED
                else None
            )
            if not end & RESET_STEP:
                info = shared.infos[i].tolist() if end and keys else None
                seen[i].append((before[i].tobytes(), shared.rewards[i], bool(end), final, info))
    return [own[:STEPS] for own in seen]


def of_members(number):
    return transitions(Batch([drawn_envs.single(number) for _ in range(COUNT)], SETTING))


@pytest.mark.parametrize("number", range(int(os.environ.get("PRL_DRAWS", "60"))))
def test_a_vector_environment_equals_its_members(number):
    assert transitions(VectorBatch(drawn_envs.vector(COUNT, number), SETTING, None)) == of_members(number)
    assert not warn.unsent


class HandMade(gymnasium.vector.VectorEnv):
    """Declares no autoreset mode."""

    def __init__(self, inner, hidden=()):
        self.inner, self.hidden, self.num_envs, self.metadata = inner, hidden, inner.num_envs, {}
        self.single_observation_space, self.single_action_space = (
            inner.single_observation_space,
            inner.single_action_space,
        )

    def reset(self, seed):
        return self.inner.reset(seed=seed)

    def step(self, actions):
        *result, info = self.inner.step(actions)
        return *result, {key: value for key, value in info.items() if key not in self.hidden}


def plain(mode):
    return SyncVectorEnv([lambda: drawn_envs.single(PLAIN)] * COUNT, autoreset_mode=mode)


PLAIN = next(
    n for n in range(99) if (env := drawn_envs.Drawn(n)).source == "info" and type(env.seen) is gymnasium.spaces.Box
)


@pytest.mark.parametrize(("mode", "told"), [("SameStep", "same-step"), ("NextStep", "next-step")])
def test_an_undeclared_autoreset_mode_must_be_given(mode, told):
    vector = HandMade(plain(AutoresetMode(mode)))
    with pytest.raises(ContractError, match="--autoreset"):
        VectorBatch(vector, SETTING, None)
    assert transitions(VectorBatch(vector, dataclasses.replace(SETTING, autoreset=told), None)) == of_members(PLAIN)


def test_the_option_says_the_mode_where_nothing_gives_it_away():
    told = Setting(masks="auto", images="auto", info_keys=SETTING.info_keys, autoreset="same-step")
    found = transitions(VectorBatch(HandMade(plain(AutoresetMode.SAME_STEP), ["final_obs"]), told, None))
    assert [[step[:3] for step in own] for own in found] == [[step[:3] for step in own] for own in of_members(PLAIN)]


def test_a_vec_env_of_stable_baselines_equals_its_members():
    vec_env = pytest.importorskip("stable_baselines3.common.vec_env")
    made = vec_env.DummyVecEnv([lambda: drawn_envs.single(PLAIN)] * COUNT)
    assert transitions(VectorBatch(VecEnvAdapter(made), SETTING, None)) == of_members(PLAIN)


def test_a_wrapper_of_the_whole_batch_adds_to_the_last_info():
    envs = gymnasium.wrappers.vector.RecordEpisodeStatistics(plain(AutoresetMode.SAME_STEP))
    for own in transitions(VectorBatch(envs, Setting(masks="auto", info_keys=("episode.l",)), None)):
        ends = [t + 1 for t, step in enumerate(own) if step[2]]
        assert ends and [own[t - 1][4] for t in ends] == [[length] for length in np.diff([0, *ends])]


class OnGpu:
    """A stand-in for a tensor on a GPU, which NumPy cannot read."""

    def __init__(self, array):
        self._array, self.shape = array, np.shape(array)

    def __array__(self, *arguments, **keywords):
        raise TypeError("can't convert cuda:0 device type tensor to numpy")

    def detach(self):
        return self

    def cpu(self):
        return types.SimpleNamespace(numpy=lambda: self._array)


def test_tensors_on_a_gpu_give_the_transitions_of_their_arrays():
    class VectorOnGpu(gymnasium.vector.VectorWrapper):
        def reset(self, **keywords):
            observations, info = self.env.reset(**keywords)
            return OnGpu(observations), info

        def step(self, actions):
            *arrays, info = self.env.step(actions)
            return *map(OnGpu, arrays), info

    def make():
        return gymnasium.make("CartPole-v1", max_episode_steps=3)

    setting = Setting(masks="auto")
    expected = transitions(VectorBatch(SyncVectorEnv([make] * COUNT), setting, None), ())
    assert transitions(VectorBatch(VectorOnGpu(SyncVectorEnv([make] * COUNT)), setting, None), ()) == expected
    singles = [gymnasium.wrappers.TransformObservation(make(), OnGpu, None) for _ in range(COUNT)]
    assert transitions(Batch(singles, setting), ()) == expected
