"""The trial and the probe find a module's faults, and raise no false alarm."""

import json
import sys
import tempfile

import checked_networks
import pytest
import torch
from gymnasium import spaces

from prl.env_host.errors import ContractError
from prl.env_host.network import hosting
from prl.env_host.network.gpu import allow_recurrent_gradients
from prl.env_host.network.inputs import Inputs
from prl.env_host.network.probe import Probe

HEADER = {"observation_size": 4, "head_size": 2, "discrete": True, "action_values": False}
FILLS = [0, -100, -1e4, -1e8, torch.finfo().min, -torch.inf]


@pytest.fixture(autouse=True)
def as_in_a_worker(monkeypatch, one_torch_thread):
    monkeypatch.setattr(sys, "path", list(sys.path))


def warnings_of(layer, fill=None, **further):
    request = {"callable": "py:checked_networks:make", "arguments": [f"layer={layer}", f"fill={fill}"], "seed": 1}
    request |= {"threads": 1, "device": "cpu", "exact": False}
    with tempfile.TemporaryFile(buffering=0) as memory:
        memory.write(json.dumps(HEADER | request | further).encode())
        return hosting.load(memory.fileno(), lambda: None)[1].splitlines()[3:]


def probe_of(layer, fill=None, frozen=None):
    module = checked_networks.make(spaces.Box(-1, 1, (4,)), spaces.Discrete(2), layer, fill, frozen)
    return Probe(module, HEADER, Inputs(HEADER, torch.device("cpu")))


@pytest.mark.parametrize(
    "layer",
    [
        "gru",
        "lstm",
        "waves",
        "bfloat16",
        "picky",
        "kept",
        "action-bias",
        "pretrained",
        "unit-norm",
        "numpy-pretrained",
        "cache",
    ],
)
def test_a_correct_module_gets_no_warning(layer):
    assert warnings_of(layer) == []


@pytest.mark.parametrize(
    ("layer", "named"),
    [
        ("new-buffer", "body.1.level"),
        ("attribute", "state"),
        ("remembering", "state"),
        ("numpy-noise", "random"),
        ("across-rows", "other rows"),
    ],
)
def test_state_and_noise_are_refused_unless_an_old_file_has_them(layer, named):
    with pytest.raises(ContractError, match=named):
        warnings_of(layer)
    assert named in warnings_of(layer, lenient=True)[0]


@pytest.mark.parametrize("fill", FILLS)
def test_masked_logits_neither_hide_nor_feign_a_fault(fill):
    assert warnings_of("attention", fill) == []
    with pytest.raises(ContractError, match="other rows"):
        warnings_of("mixing", fill)
    taken = probe_of("tanh", fill).take()
    assert probe_of("scaled", fill).differs_from(taken)
    assert not probe_of("rewritten", fill).differs_from(taken)


@pytest.mark.parametrize(
    ("layer", "named"),
    [
        ("tracked", "body.1.level"),
        ("numpy-statistics", "body.1.moments.mean"),
        ("statistics-by-key", "body.1.moments.position.mean"),
        ("statistics-in-list", "body.1.moments.0.mean"),
        ("first-batch-parameter", "body.1.level"),
        ("jitter", "body.1.level"),
        ("batch-norm", "body.1.running_var"),
        ("spectral", "spectral norm of body.1"),
        ("spectral-hook", "spectral norm of body.1"),
    ],
)
def test_a_layer_that_waits_for_updates_is_named(layer, named):
    (warning,) = warnings_of(layer)
    assert named in warning


@pytest.mark.parametrize("edited", ["tanh", "leaky", "relu6"])
def test_another_function_differs(edited):
    assert probe_of(edited).differs_from(probe_of("relu").take())


@pytest.mark.parametrize(
    ("saved", "built"),
    [
        (["waves"], ["exact-waves"]),
        (["bfloat16"], ["unfused"]),
        (["tanh", -1e8], ["tanh", -torch.inf]),
        (["tanh"], ["tanh", None, "body"]),
    ],
)
def test_the_same_policy_does_not_differ(saved, built):
    taken = probe_of(*saved).take()
    assert all(taken["cases"]) and not probe_of(*built).differs_from(taken)


def test_the_probe_says_whether_eval_matters():
    assert [probe_of(layer).take()["eval_differs"] for layer in ("jitter", "attention")] == [True, False]


def test_a_damaged_probe_is_named():
    with pytest.raises(ContractError, match="damaged"):
        probe_of("tanh").differs_from({"version": 1, "cases": [{"observations": 0, "outputs": "one"}]})


@pytest.mark.parametrize("kind", [torch.nn.GRU, torch.nn.LSTM, torch.nn.RNN])
def test_for_a_gpu_recurrent_layers_leave_evaluation_mode_and_keep_their_outputs(kind):
    module = torch.nn.Sequential(torch.nn.BatchNorm1d(3), torch.nn.Dropout(), kind(2, 4, 2, dropout=0.5)).eval()
    frames = torch.randn(5, 3, 2)
    expected = module(frames)[0]
    allow_recurrent_gradients(module)
    assert [layer.training for layer in module] == [False, False, True]
    assert module(frames)[0].equal(expected)
