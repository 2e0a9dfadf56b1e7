"""The same keywords, drawn at random, for prl and for the real models of Stable-Baselines3 and sb3-contrib.

PRL_DRAWS=50 tries more of them.
"""

import contextlib
import inspect
import math
import os
import random

import gymnasium
import numpy as np
import pytest
from program import PRL, read_json, run

import prl
from prl.sb3_keywords import ALGORITHMS, keywords_of, translated
from prl.trainers import snippets

sb3, contrib, torch = map(pytest.importorskip, ("stable_baselines3", "sb3_contrib", "torch"))
pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")
MODELS = {
    "ppo": sb3.PPO,
    "a2c": sb3.A2C,
    "dqn": sb3.DQN,
    "sac": sb3.SAC,
    "trpo": contrib.TRPO,
    "recurrent-ppo": contrib.RecurrentPPO,
    "maskable-ppo": contrib.MaskablePPO,
}
VALUES = {
    "learning_rate": [1e-3, lambda left: 2e-3 * left],
    "clip_range": [0.1, lambda left: 0.3 * left],
    "n_steps": [8, 12],
    "batch_size": [4, 8, 5],
    "n_epochs": [1, 2],
    "n_critic_updates": [1, 2],
    "gamma": [0.9],
    "gae_lambda": [0.8],
    "ent_coef": [0.25],
    "vf_coef": [0.4],
    "max_grad_norm": [2.0],
    "normalize_advantage": [True, False],
    "use_rms_prop": [False],
    "sde_sample_freq": [-1, 4],
    "buffer_size": [500],
    "learning_starts": [0, 20],
    "tau": [0.5, 1.0],
    "train_freq": [2, (4, "step")],
    "gradient_steps": [1, 2, -1],
    "target_update_interval": [1, 24, 25],
    "exploration_fraction": [0.5],
    "exploration_initial_eps": [0.75],
    "exploration_final_eps": [0.25],
    "target_entropy": [-3.0, "auto"],
    "cg_max_steps": [2],
    "cg_damping": [0.5],
    "line_search_max_iter": [3],
    "line_search_shrinking_factor": [0.5],
    "clip_range_vf": [0.5],
}
# The model's attribute for each of prl's settings that is a plain number or switch there.
ATTRIBUTES = {
    "gamma": "gamma",
    "gae_lambda": "gae_lambda",
    "value_coefficient": "vf_coef",
    "entropy_coefficient": "ent_coef",
    "max_gradient_norm": "max_grad_norm",
    "normalise_advantages": "normalize_advantage",
    "batch": "batch_size",
    "minibatch": "batch_size",
    "replay_capacity": "buffer_size",
    "learning_starts": "learning_starts",
    "tau": "tau",
    "n_step": "n_steps",
    "target_kl": "target_kl",
    "cg_steps": "cg_max_steps",
    "cg_damping": "cg_damping",
    "line_search_steps": "line_search_max_iter",
    "line_search_shrink": "line_search_shrinking_factor",
    "sde": "use_sde",
}


def keywords_in(function):
    return {name: one.default for name, one in inspect.signature(function).parameters.items() if name[0] != "_"}


def drawn(algorithm, seed):
    draw = random.Random(f"{algorithm} {seed}")
    own = {name: VALUES[name] for name in keywords_in(MODELS[algorithm]) if name in VALUES}
    if algorithm in ("dqn", "sac"):
        own |= {"n_steps": [1, 3]} | ({"ent_coef": [0.25, "auto", "auto_0.5"]} if algorithm == "sac" else {})
    own |= {"n_steps": [1]} if algorithm == "sac" else {}
    own |= {"normalize_advantage": [False]} if algorithm == "a2c" else {}
    own |= {"target_kl": [0.02]} if algorithm == "trpo" else {}
    small = ("n_steps", "n_epochs", "batch_size", "learning_starts")
    keywords = {name: draw.choice(values) for name, values in own.items() if name in small or draw.random() < 0.6}
    apart = {"pi": [5], "qf" if algorithm == "sac" else "vf": [7, 3]}
    policy = {
        "net_arch": draw.choice([[8], [6, 4]] + [apart] * (algorithm not in ("dqn", "recurrent-ppo"))),
        "activation_fn": draw.choice([torch.nn.ReLU, torch.nn.Tanh]),
    }
    return keywords | {"policy_kwargs": policy}, draw.choice([1, 2, 3]), draw.choice([72, 90])


def model_of(algorithm, keywords, environments):
    def make():
        env = gymnasium.make("HalfCheetah-v5" if algorithm == "sac" else "CartPole-v1")
        env.action_masks = lambda: np.ones(2, bool)
        return env

    vector = sb3.common.vec_env.DummyVecEnv([make] * environments)
    copied = keywords | {"policy_kwargs": dict(keywords.get("policy_kwargs", {}))}
    return MODELS[algorithm]("MlpLstmPolicy" if "recurrent" in algorithm else "MlpPolicy", vector, seed=1, **copied)


def record_of(algorithm, keywords, environments, steps):
    # In Python, prl's own target_entropy has that name already.
    renamed = {name.replace("target_entropy", "total_target_entropy"): value for name, value in keywords.items()}
    env = "HalfCheetah-v5" if algorithm == "sac" else "CartPole-v1"
    return prl.train(
        algorithm=algorithm, env=env, preset="sb3-defaults", n_envs=environments, total_timesteps=steps, **renamed
    )


def expect_same_settings(model, configuration, steps, warned):
    own = configuration["hyperparameters"]
    for name in own.keys() & ATTRIBUTES.keys():
        theirs = getattr(model, ATTRIBUTES[name], False)
        assert own[name] == pytest.approx(theirs), name
    each = model.train_freq.frequency if hasattr(model, "train_freq") else model.n_steps
    round_steps = each * model.n_envs
    assert (configuration["environments"], configuration["steps_per_round"]) == (model.n_envs, round_steps)
    widths = model.policy.net_arch
    assert [own["hidden"] + own[name] for name in ("policy_hidden", "value_hidden")] == (
        list(widths.values()) if isinstance(widths, dict) else [widths] * 2
    )
    assert own["activation"] == model.policy.activation_fn.__name__.lower()
    for left in (1.0, 0.7, 0.25, 0.0):
        assert own["learning_rate"] * left ** own["anneal_learning_rate"] == pytest.approx(model.lr_schedule(left))
        if "clip" in own:
            assert own["clip"] * left ** own["anneal_clip"] == pytest.approx(model.clip_range(left))
        if "epsilon_steps" in own:
            epsilon = np.interp(
                (1 - left) * steps, [0, own["epsilon_steps"]], [own["epsilon_start"], own["epsilon_end"]]
            )
            assert epsilon == pytest.approx(model.exploration_schedule(left), abs=1 / own["epsilon_steps"])
    if "clip_range_vf" in own:
        assert own["clip_range_vf"] == (model.clip_range_vf(1.0) if model.clip_range_vf else 0)
    if "optimiser" in own:
        assert own["optimiser"] == type(model.policy.optimizer).__name__.lower()
    if "temperature" in own:
        learned = model.log_ent_coef is not None
        temperature = model.log_ent_coef.exp() if learned else model.ent_coef_tensor
        assert (own["learn_temperature"], own["temperature"]) == (learned, pytest.approx(temperature.item()))
        assert own["target_entropy"] * model.action_space.shape[0] == pytest.approx(model.target_entropy)
    if "target_interval" in own and "target_update_interval" not in warned:
        period = max(max(model.target_update_interval // model.n_envs, 1) * model.n_envs, round_steps)
        # The default interval need not be a whole number of rounds.
        assert abs(own["target_interval"] * own["train_every"] - period) < own["train_every"]


def updates_in(model, steps):
    """What learn() does: its gradient steps, which SAC and DQN only count."""
    counted = []
    if hasattr(model, "train_freq"):
        model.train = lambda gradient_steps, batch_size: counted.append(gradient_steps)
    else:
        model.policy.optimizer.step = lambda: counted.append(1)
    model.learn(steps)
    return counted


@pytest.fixture(autouse=True)
def program(monkeypatch, tmp_path):
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    monkeypatch.setenv("SB3_LOGDIR", str(tmp_path))
    torch.set_num_threads(1)


@pytest.mark.parametrize("algorithm", MODELS)
def test_the_defaults_are_the_librarys(algorithm):
    configuration = record_of(algorithm, {}, 1, 100)["configuration"]
    expect_same_settings(model_of(algorithm, {}, 1), configuration, 100, "")


@pytest.mark.parametrize("seed", range(int(os.environ.get("PRL_DRAWS", "3"))))
@pytest.mark.parametrize("algorithm", MODELS)
def test_a_keyword_is_carried_over(capsys, algorithm, seed):
    keywords, environments, steps = drawn(algorithm, seed)
    model, record = model_of(algorithm, keywords, environments), record_of(algorithm, keywords, environments, steps)
    warned = capsys.readouterr().err
    expect_same_settings(model, record["configuration"], steps, warned)
    theirs, counts = updates_in(model, steps), record["counts"]
    assert counts["environment_steps"] == model.num_timesteps
    if algorithm in ("dqn", "sac"):
        # The round in which learning starts may be a partial one, and DQN waits for a full batch.
        waits = math.ceil(
            (model.batch_size + model.n_steps * environments) / record["configuration"]["steps_per_round"]
        )
        assert abs(counts["updates"] - sum(theirs)) <= theirs[-1] * (waits if algorithm == "dqn" else 1)
    elif algorithm == "trpo":
        # prl also counts the products of conjugate gradient and the trials of the line search.
        own = record["configuration"]["hyperparameters"]
        assert own["epochs"] * math.ceil(model.n_steps * environments / own["minibatch"]) * counts["rounds"] == sum(
            theirs
        )
    elif "batch_size" not in warned:
        assert counts["updates"] == sum(theirs)


@pytest.mark.parametrize("algorithm", MODELS)
def test_the_table_has_every_keyword_and_its_default_passes(algorithm):
    model, name = MODELS[algorithm], algorithm.rpartition("-")[2]
    defaults = keywords_in(model)
    assert defaults.keys() - {"env", "policy_kwargs"} <= keywords_of(name).keys()
    translated(name, {key: value for key, value in defaults.items() if key not in ("policy", "env")})
    for key in keywords_in(next(iter(model.policy_aliases.values()))).keys() | {"misspelt"}:
        with contextlib.suppress(prl.Error):
            assert translated(name, {"policy_kwargs": {key: 7}}), f"{key} is neither translated nor refused"


@pytest.mark.parametrize("seed", range(int(os.environ.get("PRL_DRAWS", "3"))))
@pytest.mark.parametrize("algorithm", ALGORITHMS[:2] + ALGORITHMS[3:])
def test_the_printed_code_makes_the_model_of_the_configuration(tmp_path, algorithm, seed):
    keywords, environments, steps = drawn(algorithm, seed)
    normalised = keywords | {"norm_obs": True, "norm_reward": True}
    configuration = record_of(algorithm, normalised, environments, steps)["configuration"]
    plain = f"train --algorithm {algorithm} --preset sb3-defaults --env {configuration['environment']} --steps 1"
    assert run([*plain.split(), "--record", "r.json"], tmp_path).status == 0
    source, left_out = snippets.sb3_keywords(configuration, read_json(tmp_path / "r.json")["configuration"])
    own = configuration["hyperparameters"]
    setup = snippets.Setup(
        environments, configuration["steps_per_round"], own.get("minibatch", own.get("batch", 0)), False, 1
    )
    names = {}
    exec(
        snippets.sb3_snippet(
            configuration | {"environment": f"gym:{configuration['environment']}"}, source, "Box", setup
        ),
        names,
    )
    expect_same_settings(
        names["model"], configuration, configuration["steps"], "target_update_interval" * (environments > 1)
    )
    assert names["env"].gamma == own["gamma"] and not left_out
