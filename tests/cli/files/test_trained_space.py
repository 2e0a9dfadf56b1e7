"""A saved policy or checkpoint knows its spaces, and acts the same by every route. PRL_DRAWS=50 tries more spaces."""

import os
import sys

import drawn_envs
import gymnasium
import numpy as np
import pytest
from gymnasium import spaces
from gymnasium.vector.utils import concatenate, create_empty_array, iterate
from program import PRL, ROOT, expect_usage_error, read_json, run, train

import prl

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)

SOURCE = f"py:{ROOT}/tests/support/drawn_envs.py"
PANEL = f"--env {SOURCE}:Panel --rounds 1"


def evaluated(folder, *options):
    outcome = run(["evaluate", "p", "--record", "e.json", *" ".join(options).split()], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "e.json")["mean"], outcome.errors


def flat_indices(space, action):
    """As a module gives a Dict or Tuple action: the indices of its parts, side by side."""
    if not isinstance(space, spaces.Dict | spaces.Tuple):
        return np.ravel(action - space.start)
    return np.concatenate(
        [
            flat_indices(space[key], action[key])
            for key in (space if isinstance(space, spaces.Dict) else range(len(space)))
        ]
    )


@pytest.mark.parametrize("number", range(int(os.environ.get("PRL_DRAWS", "4"))))
def test_a_policy_acts_the_same_by_every_route(tmp_path, number):
    torch = pytest.importorskip("torch")
    arguments = f"--env-arg number={number} --env-arg script=true"
    train(
        tmp_path,
        f"--env {SOURCE}:vector",
        arguments,
        "--preset fast --steps-per-round 32 --envs 2 --rounds 1 --save-policy p",
    )
    env = drawn_envs.single(number, script=True)
    policy, knowing = prl.load_policy(tmp_path / "p"), prl.load_policy(tmp_path / "p", env)
    module, source, space = policy.to_torch(), env.unwrapped.source, env.action_space
    (observation, _), total, ended, seen, chosen = env.reset(), 0.0, False, [], []
    while not ended:
        mask = env.unwrapped.mask if source in ("info", "method") else None
        action = policy.predict(observation, mask)
        flat = spaces.flatten(space, action)
        assert np.allclose(
            spaces.flatten(space, knowing.predict(observation, mask if source == "info" else None)), flat
        )
        of_module = module(observation, None if mask is None else torch.tensor(env.unwrapped.legal)).detach().numpy()
        composite = isinstance(space, spaces.Dict | spaces.Tuple)
        assert np.allclose(of_module, flat_indices(space, action) if composite else action, atol=1e-5)
        seen.append(observation)
        chosen.append(flat)
        observation, reward, *ends, _ = env.step(action)
        total, ended = total + reward, any(ends)
    assert evaluated(tmp_path, f"--env {SOURCE}:single", arguments, "--episodes 1")[0] == pytest.approx(total, abs=1e-4)
    if source in (None, "observation"):
        batch = concatenate(env.observation_space, seen, create_empty_array(env.observation_space, len(seen)))
        actions = iterate(gymnasium.vector.utils.batch_space(space, len(seen)), policy.predict(batch))
        assert np.allclose([spaces.flatten(space, action) for action in actions], chosen, atol=1e-5)


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    folder = tmp_path_factory.mktemp("saved")
    train(folder, PANEL, "--save-policy p --checkpoint c")
    return folder


@pytest.fixture
def swapped(monkeypatch, tmp_path):
    """Makes one name stand for dials in a chosen order, as after an edit of the environment's file."""

    def write(keys):
        text = f"import sys\nsys.path.append({str(ROOT / 'tests/support')!r})\nimport drawn_envs\n"
        (tmp_path / "edited.py").write_text(f"{text}def make(): return drawn_envs.Panel({keys!r})\n")

    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "1")
    return write


def test_entries_are_matched_by_key(tmp_path, swapped):
    env, found = "--env py:edited.py:make", []
    swapped("xy")
    train(tmp_path, env, "--rounds 1 --save-policy p --checkpoint c")
    for keys in ("xy", "yx"):
        swapped(keys)
        starts = ("--resume c", "--initial-policy p", "--learner-from c")
        digests = [train(tmp_path, env, start, "--rounds 2")["parameters_digest"] for start in starts]
        found.append([evaluated(tmp_path, env, "--episodes 8")[0], *digests])
    assert found[0] == found[1]


@pytest.mark.parametrize(("argument", "named"), [("keys=xz", '["y"]'), ("keys=xyz", '["z"]'), ("width=2", "shape [1]")])
def test_another_space_is_refused_with_its_difference(saved, argument, named):
    command = {"keys=xz": "evaluate p", "keys=xyz": "train --resume c", "width=2": "train --initial-policy p"}[argument]
    expect_usage_error(run([*command.split(), "--env", f"{SOURCE}:Panel", "--env-arg", argument], saved), named)


def test_other_bounds_are_a_warning(saved):
    assert "high" in evaluated(saved, f"--env {SOURCE}:Panel --env-arg high=2 --episodes 1")[1]


def test_a_run_takes_the_files_choice_of_images(tmp_path):
    (tmp_path / "nested.py").write_text(
        "import gymnasium as gym\nclass Env(gym.Env):\n    action_space = gym.spaces.Discrete(2)\n"
        "    observation_space = gym.spaces.Dict(image=gym.spaces.Box(0, 255, (4, 4, 1), 'uint8'))\n"
        "    def reset(self, seed=None, options=None): return {'image': self.observation_space['image'].high}, {}\n"
        "    def step(self, action): return self.reset()[0], 0.0, True, False, {}\n"
    )
    env = "--env py:nested.py:Env --rounds 1"
    size = train(tmp_path, env, "--images whole --save-policy p --checkpoint c")["counts"]["parameters"]
    assert [
        train(tmp_path, env, start)["counts"]["parameters"] for start in ("--initial-policy p", "--learner-from c")
    ] == [size] * 2


def test_workers_know_what_the_caller_registered(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    monkeypatch.setitem(gymnasium.registry, "Mine-v0", gymnasium.envs.registration.EnvSpec("Mine-v0", drawn_envs.Panel))
    small = {"steps_per_round": 16, "envs": 1, "rounds": 1, "epochs": 1, "hidden": 4, "python": sys.executable}
    assert prl.train(env="gym:Mine-v0", **small)["counts"]["episodes"] == 2 and "warning" not in capsys.readouterr().err
