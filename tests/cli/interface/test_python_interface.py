"""prl.train, prl.load_record, prl.load_policy and prl export."""

import json

import gymnasium
import numpy as np
import pytest
import torch
import user_envs
import user_worlds
from program import PRL, ROOT, read_json, run, train
from safetensors import safe_open
from safetensors.torch import load_file

import prl

pytestmark = pytest.mark.preloaded("gymnasium")

SUPPORT = f"py:{ROOT}/tests/support"
RELEASED = ROOT / "tests/stored/f21396c9"
NORMALISED = "--normalise-observations true --normalise-rewards true"


@pytest.fixture(autouse=True)
def this_build(monkeypatch):
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))


def evaluated(folder, policy, name):
    environment = ["--env", f"{SUPPORT}/user_envs.py:same_start", "--env-arg", f"name={name}"]
    outcome = run(["evaluate", str(policy), *environment, "--episodes", "1", "--record", "e.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "e.json")["mean"]


def played(act, name):
    environment, total, done = user_envs.same_start(name), 0.0, False
    observation, _ = environment.reset()
    while not done:
        action = act(observation)
        assert action in environment.action_space
        observation, reward, terminated, truncated, _ = environment.step(action)
        total, done = total + reward, terminated or truncated
    return total


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("Pendulum-v1", f"--preset cleanrl {NORMALISED} --learning-rate 0.1"),
        ("Pendulum-v1", "--algorithm a2c --preset zoo --trunk shared"),
        ("CartPole-v1", "--algorithm vtrace --preset stable"),
        ("CartPole-v1", "--algorithm dqn --preset stable"),
        ("CartPole-v1", "--algorithm reinforce --preset baseline --normalise-rewards true"),
        ("Pendulum-v1", f"--algorithm sac {NORMALISED}"),
        ("MountainCarContinuous-v0", "--algorithm sac"),
        ("Hopper-v5", "--algorithm trpo"),
    ],
)
def test_a_loaded_policy_earns_in_gymnasium_what_prl_evaluate_says(tmp_path, name, options):
    train(tmp_path, options, f"--env {name} --steps 2048 --save-policy p.policy")
    policy, expected = prl.load_policy(tmp_path / "p.policy"), evaluated(tmp_path, "p.policy", name)
    module = policy.to_torch()
    assert played(policy.predict, name) == pytest.approx(expected, rel=1e-3)
    assert played(lambda seen: module(torch.tensor(seen)).detach().numpy(), name) == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize("path", sorted(RELEASED.glob("*.policy")), ids=lambda path: path.name)
def test_released_policies_load(tmp_path, path):
    name = prl.load_policy(path).header["environment"]
    policy = prl.load_policy(path, gymnasium.make(name))
    assert played(policy.predict, name) == pytest.approx(evaluated(tmp_path, path, name), rel=1e-3)


@pytest.mark.parametrize("actions", list(user_envs.ACTIONS))
def test_with_an_environment_actions_are_members_of_its_space(tmp_path, actions):
    options = f"--env {SUPPORT}/user_envs.py:Walk --env-arg actions={actions} --steps 256 --save-policy p.policy"
    train(tmp_path, options, "--rescale-actions false" * (actions == "box"))  # it has an infinite bound
    environment = user_envs.Walk(actions)
    assert prl.load_policy(tmp_path / "p.policy", environment).predict(np.ones(2)) in environment.action_space
    flat, batch = prl.load_policy(tmp_path / "p.policy"), np.random.default_rng(1).normal(size=(5, 2))
    assert flat.predict(batch) == pytest.approx(flat.to_torch()(torch.tensor(batch)).detach().numpy(), abs=1e-6)


@pytest.mark.parametrize("algorithm", ["ippo", "mappo"])
def test_a_multi_agent_policy_acts_for_one_agent_within_its_mask(tmp_path, algorithm):
    options = f"--algorithm {algorithm} --env {SUPPORT}/user_worlds.py:Leavers --steps 4096 --minibatch 32"
    train(tmp_path, options, "--save-policy p.policy")
    policy = prl.load_policy(tmp_path / "p.policy", user_worlds.Leavers())
    for paid, seen in enumerate(np.eye(4)):
        assert policy.predict({"observation": seen, "action_mask": 1 - np.roll(seen, 1)}) == paid
        assert policy.predict({"observation": seen, "action_mask": 1 - seen}) != paid


def test_an_export_loads_into_the_torch_module(tmp_path):
    train(tmp_path, NORMALISED, "--steps 512 --save-policy p.policy")
    assert run(["export", "p.policy"], tmp_path).status == 0
    exported = load_file(tmp_path / "p.safetensors")
    for name, tensor in prl.load_policy(tmp_path / "p.policy").to_torch().state_dict().items():
        assert torch.equal(exported[name], tensor)
    with safe_open(tmp_path / "p.safetensors", "np") as file:
        assert json.loads(file.metadata()["prl"])["environment"] == "Pendulum-v1"
    before = (tmp_path / "p.policy").read_bytes()
    assert run(["export", "p.policy", "--output", "./p.policy"], tmp_path).status == 2
    assert (tmp_path / "p.policy").read_bytes() == before


@pytest.mark.parametrize(
    "damage",
    [lambda c: c[:-4], lambda c: c[:-8] + bytes(4) + c[-4:], lambda c: c[5:], lambda c: b"[]\n", lambda c: b""],
)
def test_damaged_policies_are_refused(tmp_path, damage):
    train(tmp_path, "--steps 256 --save-policy p.policy")
    (tmp_path / "q.policy").write_bytes(damage((tmp_path / "p.policy").read_bytes()))
    with pytest.raises(prl.Error, match=r"q\.policy"):
        prl.load_policy(tmp_path / "q.policy")


def test_train_returns_the_record_of_the_same_command(tmp_path):
    environment = f"{SUPPORT}/user_envs.py:Walk"
    options = {"epochs": 1, "hidden": np.array([16, 16]), "steps_per_round": 256, "envs": 8, "steps": 512, "seed": None}
    options |= {"normalise_rewards": True, "rescale_actions": False}
    record = prl.train(env=environment, env_arg={"actions": "box"}, **options)
    same_options = "--normalise-rewards true --rescale-actions false --steps 512"
    typed = train(tmp_path, f"--env {environment} --env-arg actions=box", same_options)
    assert record["parameters_digest"] == typed["parameters_digest"]
    assert prl.load_record(tmp_path / "record.json") == typed


def test_train_raises_the_programs_own_error(tmp_path):
    with pytest.raises(prl.Error) as raised:
        prl.train(algorithm="sac", env="CartPole-v1")
    typed = run(["train", "--algorithm", "sac", "--env", "CartPole-v1"], tmp_path)
    assert (raised.value.status, f"prl: {raised.value}\n") == (typed.status, typed.errors)


@pytest.mark.parametrize("content", ["", "[]", "{}", '{"kind": "train", "schema_version": 3}'])
def test_what_is_no_record_is_refused(tmp_path, content):
    (tmp_path / "r.json").write_text(content)
    with pytest.raises(prl.Error, match=r"r\.json"):
        prl.load_record(tmp_path / "r.json")
