"""A user's PyTorch module in prl.train, prl.load_policy and prl export, and the manual's page about it."""

import json
import re
import shlex
import subprocess
import sys

import numpy as np
import pytest
import torch
import user_envs
import user_networks
from program import PRL, ROOT, read_json, run
from safetensors import safe_open
from safetensors.torch import load_file

import prl

pytestmark = pytest.mark.preloaded("torch", shared=True)

SUPPORT = f"py:{ROOT}/tests/support"
SMALL = {"envs": 4, "steps_per_round": 64, "rounds": 3}
# The attributes of CleanRL's class that the page's wrapper relies on.
AGENT = """
from torch import nn

class Agent(nn.Module):
    def __init__(self, envs):
        super().__init__()
        self.actor = nn.Linear(envs.single_observation_space.shape[0], envs.single_action_space.n)
        self.critic = nn.Linear(envs.single_observation_space.shape[0], 1)
"""


@pytest.fixture(autouse=True)
def this_build(monkeypatch, tmp_path):
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    monkeypatch.chdir(tmp_path)


def return_of(act):
    environment = user_envs.same_start("Pendulum-v1")
    observation, _ = environment.reset()
    total = 0.0
    for _ in range(200):
        observation, reward, *_ = environment.step(act(observation))
        total += reward
    return total


def test_a_local_factory_trains_and_its_files_give_prls_own_actions(tmp_path):
    def make(observation_space, action_space, mask):
        module = user_networks.awkward(observation_space, action_space)
        module.register_buffer("kept", mask)
        return module

    network = {"network": make, "network_args": {"mask": torch.tensor([1, 2, 3], dtype=torch.bfloat16)}}
    learning = {
        "normalise_observations": True,
        "learning_rate": 0.03,
        "epochs": 2,
        "minibatch": 64,
        "initial_log_std": -3,
    }
    record = prl.train(env="Pendulum-v1", save_policy="p.policy", record="r.json", **network, **learning, **SMALL)
    assert prl.load_record("r.json") == record and record["module"]["exact"]

    (tmp_path / "named.py").write_text(
        "import torch, user_networks\n"
        "def make(*spaces):\n"
        "    module = user_networks.awkward(*spaces)\n"
        "    module.register_buffer('kept', torch.zeros(3, dtype=torch.bfloat16))\n"
        "    return module\n"
    )
    (tmp_path / "user_networks.py").symlink_to(user_networks.__file__)
    evaluate = f"evaluate p.policy --network py:named.py:make --episodes 1 --record e.json --env {SUPPORT}/user_envs.py"
    outcome = run(f"{evaluate}:same_start --env-arg name=Pendulum-v1".split(), tmp_path)
    assert outcome.status == 0, outcome.errors
    expected = pytest.approx(read_json(tmp_path / "e.json")["mean"], rel=1e-4)

    policy = prl.load_policy("p.policy", **network)
    assert return_of(policy.predict) == expected
    assert return_of(lambda seen: policy.to_torch()(torch.tensor(seen)).detach().numpy()) == expected

    assert run(["export", "p.policy"], tmp_path).status == 0
    environment = user_envs.same_start("Pendulum-v1")
    module = make(environment.observation_space, environment.action_space, torch.zeros(3, dtype=torch.bfloat16))
    module.load_state_dict(load_file("p.safetensors"), strict=True)
    assert module.kept.tolist() == [1, 2, 3]
    # No state dict has the tensor that this module's hook adds, so the trained hook is taken over.
    module.body[4]._forward_hooks = policy.module.body[4]._forward_hooks
    with safe_open("p.safetensors", "pt") as file:
        beside = {
            key: np.array(json.loads(text)) for key, text in file.metadata().items() if key not in ("format", "prl")
        }

    def act(seen):
        normalised = np.clip(
            (seen - beside["observation_mean"]) / np.sqrt(beside["observation_variance"] + 1e-8), -10, 10
        )
        means, _ = module(torch.tensor(normalised, dtype=torch.float32).unsqueeze(0))
        return means[0].detach().numpy()

    assert return_of(act) == expected
    # The 6 steps of Adam have moved log_std from its start, by at most the learning rate each.
    assert 0 < abs(beside["log_std"].item() + 3) < 0.2
    samples = policy.predict(np.zeros((4000, 3)), deterministic=False, rng=np.random.default_rng(1))
    assert samples.std() == pytest.approx(np.exp(beside["log_std"].item()), rel=0.05)
    outcome = run(["export", "p.policy", "--output", "p.pt"], tmp_path)
    assert outcome.status == 2 and "safetensors" in outcome.errors

    with pytest.raises(prl.Error, match="kept"):
        prl.load_policy("p.policy", network=user_networks.awkward)
    content = (tmp_path / "p.policy").read_bytes()
    (tmp_path / "q.policy").write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
    with pytest.raises(prl.Error, match="damaged"):
        prl.load_policy("q.policy", **network)


def test_a_loaded_module_gets_observations_as_in_training_and_runs_only_when_named(tmp_path):
    (tmp_path / "noted.py").write_text("open('imported', 'w').close()\nfrom user_networks import for_parts\n")
    (tmp_path / "user_networks.py").symlink_to(user_networks.__file__)
    unnormalised = {"preset": "d4", "epochs": 1, **SMALL}
    prl.train(env=user_networks.Parts, network="py:noted.py:for_parts", save_policy="p.policy", **unnormalised)
    (tmp_path / "imported").unlink()
    with pytest.raises(prl.Error, match=r"noted\.py"):
        prl.load_policy("p.policy")
    assert run(["export", "p.policy"], tmp_path).status == 0
    assert not (tmp_path / "imported").exists()

    environment = user_networks.Parts()
    policy = prl.load_policy("p.policy", environment, network=user_networks.for_parts, network_args={"log": "seen"})
    observation = environment.observe(4)
    assert policy.predict(observation) in environment.action_space
    seen = torch.load("seen")
    assert list(seen) == ["number", "camera", "arm"]
    found = (seen["number"], seen["camera"], *seen["arm"])
    assert [tensor.dtype for tensor in found] == [torch.int64, torch.float32, torch.float32, torch.int64]
    for tensor, entry in zip(found, (observation["number"], observation["camera"], *observation["arm"]), strict=True):
        assert np.array_equal(tensor, [entry])
    assert np.array_equal(policy.to_torch()(observation), policy.predict(observation))


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ({"network": torch.nn.Linear(1, 1)}, "lambda"),
        ({"network": 3}, "int"),
        ({"network": user_networks.mlp, "network_args": {"a b": 1}}, "a b"),
        ({"network": user_networks.mlp, "network_args": {"lines": (line for line in "")}}, "generator"),
        ({"network": user_networks.mlp, "network_args": {}, "network_arg": {}}, "network_arg"),
    ],
)
def test_a_network_that_cannot_reach_the_workers_is_refused(options, named):
    with pytest.raises(prl.Error, match=named):
        prl.train(**options)


def test_the_pages_code_runs(tmp_path):
    (tmp_path / "ppo.py").write_text(AGENT)
    script = ""
    blocks = re.findall(r"```(\w+)\n(.*?)```", (ROOT / "docs/python.md").read_text(), re.DOTALL)
    for language, code in (block for block in blocks if "Net" in block[1]):
        if file := re.match(r"# (\w+\.py)\n", code):
            (tmp_path / file[1]).write_text(code)
        elif language == "python":
            script += code.replace("prl.train(", "prl.train(rounds=1, ")
        else:
            for line in code.splitlines():
                _, command, *words = shlex.split(line)
                brief = ["--rounds", "1", "--epochs", "1"] if command == "train" else []
                outcome = run([command, *words, *brief], tmp_path)
                assert outcome.status == 0, outcome.errors
    script += "assert action in env.action_space\n"
    (tmp_path / "prl").symlink_to(ROOT / "python/prl")
    ended = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr
