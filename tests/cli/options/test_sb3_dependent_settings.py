"""A setting that prl lacks does not change the meaning of another. Stable-Baselines3 itself gives the right values."""

import checkpoint_file
import numpy as np
import pytest
from program import read_json, run
from test_sb3_differential import model_of, program, record_of, sb3, torch, updates_in  # noqa: F401

import prl
from prl.zoo import expanded


@pytest.mark.parametrize(("environments", "train_freq", "interval"), [(1, 1, 1), (1, 4, 1), (2, 4, 5), (3, 2, 12)])
def test_dqns_target_follows_as_fast_as_the_librarys(tmp_path, environments, train_freq, interval):
    """The weights stay put, and the target starts at a distance of 1 from them."""
    keywords = {"tau": 0.05, "train_freq": train_freq, "target_update_interval": interval}
    keywords |= {"learning_rate": 0.0, "learning_starts": 0, "batch_size": 1}
    model = model_of("dqn", keywords, environments)
    weights, target = next(model.q_net.parameters()), next(model.q_net_target.parameters())
    target.data += 1
    model.learn(24)
    file = tmp_path / "checkpoint"
    record_of("dqn", keywords | {"checkpoint": file}, environments, 24)
    kept = checkpoint_file.read(file)
    own_weights = np.frombuffer(kept.items["parameters"], np.float32)
    kept.items["target parameters"] = (own_weights + 1).tobytes()
    checkpoint_file.write(file, kept)
    prl.train(resume=file, checkpoint=file, steps=48)
    own_target = np.frombuffer(checkpoint_file.read(file).items["target parameters"], np.float32)
    assert own_target - own_weights == pytest.approx((target - weights).mean().item(), abs=1e-5)


def test_a_checkpoint_without_tau_goes_on_with_copies(tmp_path):
    file = tmp_path / "checkpoint"
    keywords = {"target_update_interval": 8, "learning_starts": 0}
    record_of("dqn", keywords | {"checkpoint": file, "stop_after": 12}, 1, 100)
    kept = checkpoint_file.read(file)
    for name in ("tau", "polyak_steps"):
        del kept.header["settings"][f"/hyperparameters/{name}"]
    kept.format = "prl-checkpoint-3"
    checkpoint_file.write(file, kept)
    assert prl.train(resume=file)["parameters_digest"] == record_of("dqn", keywords, 1, 100)["parameters_digest"]


@pytest.mark.parametrize("updates", [1, 4, 6])
def test_sacs_targets_follow_as_fast_as_the_librarys(updates):
    keywords = {"tau": 0.1, "gradient_steps": updates, "target_update_interval": 3, "policy_kwargs": {"net_arch": [4]}}
    keywords |= {"learning_rate": 0.0, "learning_starts": 0, "batch_size": 1}
    model = model_of("sac", keywords, 1)
    weights, target = next(model.critic.parameters()), next(model.critic_target.parameters())
    target.data += 1
    model.learn(3)
    record = record_of("sac", keywords, 1, 3)
    left = (1 - record["configuration"]["hyperparameters"]["tau"]) ** record["counts"]["updates"]
    assert left == pytest.approx((target - weights).mean().item(), abs=1e-5)


def test_episodes_of_a_fixed_length_give_the_librarys_updates(tmp_path):
    entry = "n_timesteps: 800, batch_size: 4, learning_starts: 0, train_freq: [2, episode], gradient_steps: 25"
    (tmp_path / "sac.yml").write_text(f"Pendulum-v1: {{{entry}}}")
    run(["train", "--zoo", "sac.yml", "--record", "r.json"], tmp_path)
    model = sb3.SAC("MlpPolicy", "Pendulum-v1", learning_starts=0, train_freq=(2, "episode"), gradient_steps=25)
    assert read_json(tmp_path / "r.json")["counts"]["updates"] == pytest.approx(sum(updates_in(model, 800)), abs=1)


@pytest.mark.parametrize(
    ("keywords", "way_on"),
    [
        ({"algorithm": "dqn", "train_freq": (1, "episode")}, {"train_freq": 20}),
        (
            {"policy_kwargs": {"optimizer_class": torch.optim.SGD}},
            {"policy_kwargs": {"optimizer_class": torch.optim.Adam}},
        ),
        ({"learning_rate": lambda left: left**2}, {"learning_rate": 0.1}),
        ({"target_kl": 0.03}, {"target_kl": None}),
        ({"env": "Pendulum-v1", "policy": "MlpLstmPolicy", "use_sde": True}, {"use_sde": False}),
    ],
)
def test_a_keyword_that_cannot_be_converted_is_refused(keywords, way_on):
    small = {"env": "CartPole-v1", "rounds": 1, "hidden": "4", "policy": "MlpPolicy"}
    with pytest.raises(prl.Error, match="--command"):
        prl.train(**small | keywords)
    assert prl.train(**small | keywords | way_on)["counts"]["rounds"] == 1


def test_the_remedies_for_a_zoo_entry_can_be_given_beside_its_file(tmp_path):
    (tmp_path / "dqn.yml").write_text("CartPole-v1: {train_freq: [1, episode], policy_kwargs: {activation_fn: ELU}}")
    words = expanded(f"--zoo {tmp_path}/dqn.yml --env py:a.py:make --network py:a.py:Net --train-freq 9".split())
    assert "--activation" not in words
