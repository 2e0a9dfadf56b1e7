"""Hidden layers of the policy's and the value's own. torch_networks_test.cpp has their gradients."""

import numpy as np
import pytest
from program import digest, expect_usage_error, read_json, run, serial_digest, train

import prl

HEADS = "--policy-hidden 6 --value-hidden 20,5"
FAITHFUL = f"--preset d4-faithful {HEADS} --rounds 2 --shards 2"


@pytest.mark.parametrize(
    "mode",
    [
        "--collect processes --workers 2 --inference learner",
        "--collect threads --workers 2 --agreement all-reduce",
        "--collect mpi --workers 2 --agreement all-reduce",
    ],
)
def test_synchronous_modes_are_bitwise_identical(tmp_path, mode):
    assert digest(tmp_path, FAITHFUL, mode) == serial_digest(tmp_path, FAITHFUL)


@pytest.mark.parametrize(
    "options",
    [
        "--trunk shared --sde true",
        "--trunk separate --hidden none --learner-threads 2 --shards 1",
        "--trunk separate --recurrent lstm --minibatch 64",
        "--algorithm trpo --hidden none",
        "--algorithm sac --preset fast --sde true",
    ],
)
def test_a_run_resumes_exactly_and_its_policy_acts_the_same_in_python(tmp_path, options):
    whole = digest(tmp_path, HEADS, options, "--rounds 2 --save-policy p")
    train(tmp_path, HEADS, options, "--rounds 2 --stop-after 1 --checkpoint c")
    assert run(["train", "--resume", "c", "--record", "r.json"], tmp_path).status == 0
    assert read_json(tmp_path / "r.json")["parameters_digest"] == whole
    assert run(["evaluate", "p", "--episodes", "1"], tmp_path).status == 0
    policy = prl.load_policy(tmp_path / "p")
    assert policy.tensors["head.weight"].shape[1] == 6 and np.isfinite(policy.predict(np.ones(3))).all()


@pytest.mark.parametrize("trunk", ["shared", "separate --recurrent lstm --minibatch 64"])
def test_autograd_and_the_torch_module_agree(tmp_path, trunk):
    torch = pytest.importorskip("torch")
    found = []
    for way in ("flat", "autograd"):
        train(tmp_path, HEADS, f"--trunk {trunk} --backpropagation {way} --rounds 1 --save-policy p")
        found.append(prl.load_policy(tmp_path / "p"))
    assert all(np.allclose(found[0].tensors[name], found[1].tensors[name], atol=2e-5) for name in found[0].tensors)
    outputs = found[0].to_torch().outputs(torch.ones(3))
    assert np.allclose((outputs[0] if "lstm" in trunk else outputs).detach(), found[0].outputs(np.ones(3)), atol=1e-6)


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ("--hidden none --value-hidden 4", "hidden layer"),
        ("--value-hidden 0", "--value-hidden"),
        ("--value-hidden 64 --hidden 64,64 --collect gpu --gpu-learner processor", "--value-hidden"),
    ],
)
def test_a_network_that_cannot_be_is_refused(tmp_path, options, named):
    expect_usage_error(run(["train", *options.split()], tmp_path), named)
