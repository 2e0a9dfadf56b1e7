"""A module computes the same wherever it is built again, or prl says that it does not."""

import importlib
import json
import sys
import warnings

import numpy as np
import pytest
from program import ROOT, read_json, run

import prl
from prl.policy_file import read_policy_file
from prl.stored_module import state_dict_of

pytestmark = [pytest.mark.preloaded("torch", shared=True), pytest.mark.usefixtures("one_torch_thread")]

NETWORK = f"--network py:{ROOT}/tests/support/checked_networks.py:make"
TRAIN = "train --env CartPole-v1 --envs 2 --steps-per-round 32 --minibatch 32 --epochs 1 --rounds 2 --progress none"
DIFFERS = "something else"


@pytest.fixture(autouse=True)
def in_folder(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", list(sys.path))


@pytest.fixture
def errors_of(tmp_path):
    def launch(*options, status=0):
        outcome = run(" ".join(options).split(), tmp_path)
        assert outcome.status == status, outcome.errors
        return outcome.errors

    return launch


def write_network(file, layer, top=""):
    file.write_text(
        f"import sys\nsys.path.append('{ROOT}/tests/support')\nimport checked_networks\n{top}\n"
        f"def make(*spaces):\n    return checked_networks.make(*spaces, {layer})\n"
    )


def test_an_edit_is_named_and_a_new_name_is_not(tmp_path, errors_of):
    write_network(tmp_path / "first.py", "'tanh'")
    write_network(tmp_path / "moved.py", "'tanh'", "# a comment")
    errors_of(TRAIN, "--network py:first.py:make --stop-after 1 --checkpoint kept --save-policy policy")
    assert errors_of(TRAIN, "--network py:moved.py:make --resume kept") == ""
    write_network(tmp_path / "first.py", "'leaky'")
    assert DIFFERS in errors_of(TRAIN, "--network py:first.py:make --resume kept", status=2)
    assert DIFFERS in errors_of("evaluate policy --episodes 1 --network py:first.py:make")
    with pytest.warns(UserWarning, match=DIFFERS):
        prl.load_policy("policy", network="py:first.py:make")


@pytest.mark.preloaded(None)
def test_the_kernels_of_another_cpu_raise_no_alarm(monkeypatch, errors_of):
    monkeypatch.setenv("ATEN_CPU_CAPABILITY", "default")
    monkeypatch.setenv("MKL_CBWR", "COMPATIBLE")
    errors_of(TRAIN, NETWORK, "--network-arg layer=attention --save-policy policy")
    monkeypatch.delenv("ATEN_CPU_CAPABILITY")
    monkeypatch.delenv("MKL_CBWR")
    with warnings.catch_warnings(record=True) as raised:
        prl.load_policy("policy", network="py:checked_networks:make", network_args={"layer": "attention"})
    assert [warning for warning in raised if DIFFERS in str(warning.message)] == []


def test_an_unseeded_tensor_is_refused_unless_an_old_file_has_it(tmp_path, errors_of):
    assert "register_buffer" in errors_of(TRAIN, NETWORK, "--network-arg layer=unseeded", status=2)
    errors_of(TRAIN, NETWORK, "--save-policy policy")
    line, _, content = (tmp_path / "policy").read_bytes().partition(b"\n")
    header = json.loads(line)
    del header["network"]["probe"]
    (tmp_path / "policy").write_bytes(json.dumps(header).encode() + b"\n" + content)
    assert "register_buffer" in errors_of("evaluate policy --workers 2", NETWORK, "--network-arg layer=unseeded")


@pytest.mark.parametrize("drifts", [True, False])
def test_the_policy_of_a_resumed_old_run_opens(tmp_path, errors_of, drifts):
    released = ROOT / "tests/stored/fe86b803"
    source = (released / "network.py").read_text()
    if drifts:
        source = source.replace("features = ", "self.scale = 0.999 * self.scale; features = ")
    (tmp_path / "network.py").write_text(source)
    command = read_json(released / "module.json")["command"].removeprefix("prl ")
    errors_of(command, f"--resume {released}/module.checkpoint")
    assert ("buffer scale" in errors_of("evaluate module.policy --network py:network.py:Network")) == drifts
    errors_of("export module.policy")


def test_a_module_that_keeps_its_first_batch_is_refused(errors_of):
    assert "first batch" in errors_of(TRAIN, NETWORK, "--network-arg layer=first-batch-attribute", status=2)


def test_the_networks_draws_are_not_blamed_on_the_environment(errors_of):
    assert errors_of(TRAIN, NETWORK, "--network-arg layer=kept --env gym:CartPole-v1") == ""


def test_a_late_drift_fails_the_run_and_keeps_its_weights(tmp_path, errors_of):
    late = f"{NETWORK} --network-arg layer=late"
    assert DIFFERS in errors_of(TRAIN, late, "--rounds 20 --save-policy policy --record record.json", status=1)
    assert read_policy_file("policy").header["checksum"] == read_json(tmp_path / "record.json")["parameters_digest"]
    assert DIFFERS in errors_of("evaluate policy --episodes 1", late)


def test_a_new_run_freezes_and_releases_layers(errors_of):
    common = f"{TRAIN} {NETWORK} --env Pendulum-v1 --preset d4 --normalise-observations true --network-arg layer=kept"
    errors_of(common, "--network-arg frozen=body --initial-log-std -1 --save-policy first")
    assert errors_of(common, "--network-arg frozen=value --initial-policy first --lr 1e-5 --save-policy second") == ""
    first, second = read_policy_file("first"), read_policy_file("second")
    for name, tensor in state_dict_of(first).items():
        before, after = (np.frombuffer(each.content, "<f4") for each in (tensor, state_dict_of(second)[name]))
        assert after == pytest.approx(before, abs=1e-4)
        assert np.array_equal(before, after) == name.startswith(("value", "body.1")), name
    assert second.tensors["log_std"] == pytest.approx(first.tensors["log_std"], abs=1e-4)
    # The count of samples stands before three means and three variances.
    assert second.parameters[-7] == pytest.approx(2 * first.parameters[-7], rel=1e-3)


def test_a_worker_has_the_networks_own_neighbours_or_names_the_shared_file(tmp_path, errors_of):
    for folder, layer in (("world", "relu"), ("brain", "tanh")):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "choices.py").write_text(f"LAYER = {layer!r}")
        (tmp_path / folder / "task.py").write_text(
            "import choices, gymnasium\nchoices.LAYER = 'leaky'\ndef make(): return gymnasium.make('CartPole-v1')"
        )
        write_network(tmp_path / folder / "net.py", "choices.LAYER", "import choices")
    common = f"{TRAIN} --network py:brain/net.py:make --save-policy policy"
    assert errors_of(common, "--env py:world/task.py:make") == ""
    assert "choices.py" in errors_of(common, "--env py:brain/task.py:make", status=1)
    with pytest.warns(UserWarning, match=DIFFERS):
        prl.load_policy("policy", network="py:world/net.py:make")
    assert type(prl.load_policy("policy", network="py:brain/net.py:make").module.body[1]).__name__ == "Tanh"


def test_a_loaded_policy_imports_its_own_neighbour_in_forward(monkeypatch, tmp_path, errors_of):
    for folder, gain in (("world", 5), ("brain", 0)):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "gains.py").write_text(f"GAIN = {gain}")
    layer = "checked_networks.Applying(lambda features: __import__('gains').GAIN * features)"
    write_network(tmp_path / "brain/net.py", "'lazy'", f"checked_networks.LAYERS['lazy'] = lambda: {layer}")
    errors_of(TRAIN, "--network py:brain/net.py:make --save-policy policy")
    monkeypatch.syspath_prepend(tmp_path / "world")
    of_caller = importlib.import_module("gains")
    module = prl.load_policy("policy", network="py:brain/net.py:make").module
    logits, _ = module(module.policy.bias.new_ones(1, 4))
    assert logits[0].equal(module.policy.bias)
    assert importlib.import_module("gains") is of_caller
