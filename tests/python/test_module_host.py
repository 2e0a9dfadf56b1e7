"""The host of a user's PyTorch module, within the test's own process."""

import itertools
import json
import os
import struct
import sys
import tempfile

import numpy as np
import pytest
import torch
import user_networks
from gymnasium import spaces

from prl.env_host.actions import head_of, json_of
from prl.env_host.errors import ContractError
from prl.env_host.fields import Fields
from prl.env_host.network import hosting
from prl.env_host.network.spaces import action_space_of, observation_space_of

pytestmark = pytest.mark.usefixtures("one_torch_thread")

REQUEST = {
    "seed": 1,
    "threads": 1,
    "device": "cpu",
    "environments": 6,
    "exact": True,
    "observation_size": 4,
    "head_size": 2,
    "discrete": True,
    "action_values": False,
}


def load(monkeypatch, memory, name, *arguments, seed=1):
    monkeypatch.setattr(sys, "path", list(sys.path))
    request = {**REQUEST, "callable": f"py:{name}", "arguments": arguments, "seed": seed}
    memory.write(json.dumps(request).encode() + b"\n\n")
    memory.flush()
    return hosting.load(memory.fileno(), lambda: None)


def describe(monkeypatch, factory, *arguments):
    with tempfile.TemporaryFile() as memory:
        return load(monkeypatch, memory, f"user_networks:{factory}", *arguments)[1]


@pytest.mark.parametrize(
    ("flaw", "named"),
    [
        ("dropout", r"body\.4 \(Dropout\)"),
        ("attention", "MultiheadAttention.*dropout"),
        ("functional dropout", "random numbers"),
        ("batch norm", "batch norm"),
        ("centred", "other rows"),
        ("sequence first", "other rows"),
        ("spectral norm", "changes its buffer"),
        ("lstm", "LSTMCell.*recurrent"),
        ("plain list", "not among its parameters"),
        ("clamped weight", r"parameter policy\.weight"),
        ("replaced weight", r"parameter policy\.weight"),
        ("dropped gradient", r"parameter policy\.weight"),
        ("one output", r"\(logits, values\)"),
        ("wide", r"values of shape \[7, 2\]"),
        ("half outputs", "float16"),
        ("double", "float64"),
        ("frozen", "no trainable parameter"),
        ("no module", "returned a list"),
    ],
)
def test_a_flawed_module_is_refused_with_the_cause(monkeypatch, flaw, named):
    with pytest.raises(ContractError, match=named):
        describe(monkeypatch, "flawed", f"flaw={flaw}")


@pytest.mark.parametrize(
    ("flaw", "named"),
    [
        ("none", ""),
        ("softmax", "probabilities"),
        ("own deviation", "log_std"),
        ("nan", "returned NaN"),
        ("root of 0", "gradient of body.0.weight"),
    ],
)
def test_a_module_that_will_not_learn_as_meant_gets_one_warning(monkeypatch, capsys, flaw, named):
    with tempfile.TemporaryFile() as memory:
        passes, description = load(monkeypatch, memory, "user_networks:flawed", f"flaw={flaw}")
        os.ftruncate(memory.fileno(), passes.rows_offset + 4096)
        os.pwrite(memory.fileno(), struct.pack("qq", 4, 4), 0)  # prl asks for four rows in one block
        for _ in range(2):
            passes.forward()
            passes.backward()
    warnings = description.splitlines()[3:] + capsys.readouterr().err.splitlines()
    assert [named in warning for warning in warnings] == ([True] if named else [])


def test_the_seconds_of_a_pass_are_those_of_all_its_blocks(monkeypatch):
    with tempfile.TemporaryFile() as memory:
        passes, _ = load(monkeypatch, memory, "user_networks:mlp")
        os.ftruncate(memory.fileno(), passes.rows_offset + 4096)
        # Six rows make three blocks of two, and the scripted clock gives each block one second.
        os.pwrite(memory.fileno(), struct.pack("qq", 6, 2), 0)
        monkeypatch.setattr("prl.env_host.network.passes.perf_counter", itertools.count().__next__)
        passes.infer()
        *_, seconds = struct.unpack("4qd", os.pread(memory.fileno(), 40, 0))
    assert seconds == 3


def test_the_top_of_a_users_file_overrides_neither_the_seed_nor_the_threads(monkeypatch, tmp_path):
    file = tmp_path / "script.py"
    file.write_text(
        "import torch\n"
        "from user_networks import mlp\n"
        "torch.manual_seed(0)\n"
        "torch.set_num_threads(torch.get_num_threads() + 1)\n"
    )
    parameters = []
    for name, seed in ((file, 1), (file, 2), ("user_networks", 2)):
        with tempfile.TemporaryFile() as memory:
            parameters.append(load(monkeypatch, memory, f"{name}:mlp", seed=seed)[0].parameters)
        assert torch.get_num_threads() == REQUEST["threads"]
    assert not parameters[0].equal(parameters[1]) and parameters[1].equal(parameters[2])


def test_a_module_whose_bits_depend_on_a_rows_place_gets_no_blocks(monkeypatch):
    def shifted(observation_space, action_space, step):
        def shift(features):
            return features + step * torch.arange(len(features)).unsqueeze(1)

        module = user_networks.mlp(observation_space, action_space)
        module.body.append(user_networks.Applying(shift))
        return module

    monkeypatch.setattr(user_networks, "shifted", shifted, raising=False)
    generator_state = torch.get_rng_state()
    blocks = [int(describe(monkeypatch, "shifted", f"step={step}").split()[2]) for step in (0, 1e-6)]
    assert blocks[0] >= REQUEST["environments"] and blocks[1] == 0
    assert torch.get_rng_state().equal(generator_state)


@pytest.mark.parametrize(
    "space",
    [
        user_networks.Parts.observation_space,
        spaces.Box(np.float32([-np.inf, 0]), np.float32([1, np.inf])),
        spaces.Box(-5, 5, (2, 2), np.int64),
        spaces.Discrete(3, start=-1),
        spaces.Dict([("b", spaces.MultiBinary(3)), ("a", spaces.MultiDiscrete([[2, 3]], start=[[1, 0]]))]),
        spaces.Tuple([spaces.Discrete(2), spaces.MultiBinary([2, 2])]),
    ],
)
def test_the_factory_gets_the_environments_spaces(space):
    rebuilt = observation_space_of({"observation_parts": json.loads(Fields(None, space, "all", ()).json())})
    assert rebuilt == space and repr(rebuilt) == repr(space)
    if space is user_networks.Parts.observation_space:
        return
    kind, counts = head_of(space)
    header = {"action_space": json.loads(json_of(space)), "head_size": sum(counts)}
    rebuilt = action_space_of({**header, "action_counts": counts if kind == "multi" else []})
    assert rebuilt == space and repr(rebuilt) == repr(space)
