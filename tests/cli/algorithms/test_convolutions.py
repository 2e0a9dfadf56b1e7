"""The convolutional network against the same one in PyTorch, and in the hands of prl.load_policy."""

import subprocess

import numpy as np
import pytest
import torch
from image_envs import SameStart
from program import PRL, ROOT, read_json, run, train
from torch import nn

import prl

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)

ENVIRONMENTS = f"py:{ROOT}/tests/support/image_envs.py"


def nature_cnn():
    layers = [nn.Conv2d(4, 32, 8, 4), nn.Conv2d(32, 64, 4, 2), nn.Conv2d(64, 64, 3, 1), nn.Linear(3136, 512)]
    trunk = nn.Sequential(
        layers[0], nn.ReLU(), layers[1], nn.ReLU(), layers[2], nn.ReLU(), nn.Flatten(), layers[3], nn.ReLU()
    )
    return nn.ModuleList([trunk, nn.Linear(512, 6), nn.Linear(512, 1)]).double()


def flat(tensor):
    """The suite stores a dense layer's weights by input."""
    return (tensor.T if tensor.ndim == 2 else tensor).detach().flatten()


@pytest.fixture(scope="module")
def pong_policy(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pong")
    words = "train --env ALE/Pong-v5 --envs 1 --steps-per-round 8 --minibatch 8 --rounds 1 --save-policy p.policy"
    assert run(words.split(), folder).status == 0
    return folder / "p.policy"


def passes(policy, images, folder, device):
    images.tofile(folder / "images")
    command = [PRL.parent / "tests/convolution_passes", policy, folder / "images", str(len(images)), device]
    floats = np.frombuffer(subprocess.check_output(command), np.float32)
    return floats[: 21 * len(images)].reshape(3, -1), floats[21 * len(images) :]


@pytest.mark.parametrize("device", ["cpu", "emulated"])
def test_outputs_and_gradients_are_those_of_pytorch(pong_policy, tmp_path, device):
    network = nature_cnn()
    stored = torch.tensor(np.frombuffer(pong_policy.read_bytes().partition(b"\n")[2], np.float32))
    parameters = list(network.parameters())
    for parameter, values in zip(parameters, stored.split([one.numel() for one in parameters]), strict=True):
        parameter.data.copy_(values.view(parameter.T.shape).T if parameter.ndim == 2 else values.view_as(parameter))
    images = np.random.default_rng(1).integers(0, 256, (37, 4, 84, 84), np.uint8)
    features = network[0](torch.tensor(images).double() / 255)
    expected = torch.cat([network[1](features).flatten(), network[2](features).flatten()])
    (expected.square().sum() / 2).backward()

    outputs, gradient = passes(pong_policy, images, tmp_path, device)
    for computed in outputs:
        assert computed == pytest.approx(expected.detach().numpy(), rel=1e-4, abs=1e-6)
    for parameter, part in zip(
        parameters, torch.tensor(gradient).split([one.numel() for one in parameters]), strict=True
    ):
        assert (part - flat(parameter.grad)).norm() < 1e-3 * parameter.grad.norm()
    policy, heads = prl.load_policy(pong_policy), expected[: 37 * 6].detach().numpy().reshape(37, 6)
    assert policy.outputs(images) == pytest.approx(heads, rel=1e-4, abs=1e-6)
    assert policy.outputs(np.asfortranarray(images)) == pytest.approx(heads, rel=1e-4, abs=1e-6)
    assert policy.outputs(images[:0]).shape == policy.to_torch().outputs(torch.tensor(images[:0])).shape == (0, 6)
    assert policy.to_torch().outputs(torch.tensor(images)).detach().numpy() == pytest.approx(heads, rel=1e-4, abs=1e-6)


def test_an_actors_outputs_do_not_depend_on_its_batch(pong_policy, tmp_path):
    images = np.random.default_rng(2).integers(0, 256, (19, 4, 84, 84), np.uint8)
    together, alone = (passes(pong_policy, batch, tmp_path, "cpu")[0][0] for batch in (images, images[-1:]))
    assert alone.tobytes() == together[18 * 6 : 19 * 6].tobytes() + together[-1].tobytes()


@pytest.mark.parametrize(("shape", "preset"), [([37, 39, 3], "atari"), ([2, 7, 5, 3], "tuned"), ([5, 5], "atari")])
def test_a_loaded_policy_plays_as_prl_evaluate_does(tmp_path, shape, preset):
    environment = f"--env {ENVIRONMENTS}:SameStart --env-arg shape={shape} --env-arg continuous=true".replace(", ", ",")
    train(tmp_path, environment, f"--preset {preset} --rounds 1 --save-policy p.policy")
    assert run(f"evaluate p.policy {environment} --episodes 1 --record e.json".split(), tmp_path).status == 0
    real = SameStart(shape, continuous=True)
    policy = prl.load_policy(tmp_path / "p.policy", real)
    module, (image, _), total, done = policy.to_torch(), real.reset(), 0.0, False
    while not done:
        action = policy.predict(image)
        assert module(torch.tensor(image)).detach().numpy() == pytest.approx(action, abs=1e-6)
        image, reward, terminated, truncated, _ = real.step(action)
        total, done = total + reward, terminated or truncated
    assert total == pytest.approx(read_json(tmp_path / "e.json")["mean"], rel=1e-3)
    with pytest.raises(prl.Error, match="shape"):
        policy.predict(image.ravel())
