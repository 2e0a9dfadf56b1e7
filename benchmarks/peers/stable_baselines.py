"""Stable-Baselines3: PPO on its DummyVecEnv, on the processor (command_line.py has the usage).

D4's network is a trunk that policy and value share, which Stable-Baselines3 builds as an extractor of features.
The other settings are the library's defaults. `reach --published` has the settings of RL Baselines3 Zoo for PPO (hyperparams/ppo.yml).
"""

from __future__ import annotations

import argparse
from typing import Any

import gymnasium
import torch
from stable_baselines3 import PPO
from stable_baselines3.common.callbacks import BaseCallback
from stable_baselines3.common.env_util import make_atari_env, make_vec_env
from stable_baselines3.common.torch_layers import BaseFeaturesExtractor
from stable_baselines3.common.vec_env import DummyVecEnv, SubprocVecEnv, VecFrameStack, VecNormalize

from benchmarks.peers import sac_trpo
from benchmarks.peers.command_line import Work, run_peer
from experiments.subjects.launch import Document
from benchmarks.peers.evaluation import Evaluation
from benchmarks.peers.fast_preset import FAST, FastPreset
from benchmarks.peers.stepping import random_actions, time_stepping
from benchmarks.peers.training import GOALS, STEPS_PER_ROUND, Search
from examples import my_net
from prl.trainers.sb3 import RoundCallback

_WIDTH = 256
_ZOO_STEPS = 100_000


class SharedTrunk(BaseFeaturesExtractor):
    def __init__(self, observation_space: gymnasium.spaces.Box):
        super().__init__(observation_space, _WIDTH)
        inputs = observation_space.shape[0]
        self.layers = torch.nn.Sequential(
            torch.nn.Linear(inputs, _WIDTH), torch.nn.Tanh(), torch.nn.Linear(_WIDTH, _WIDTH), torch.nn.Tanh()
        )

    def forward(self, observations: torch.Tensor) -> torch.Tensor:
        return self.layers(observations)


class ExampleBody(BaseFeaturesExtractor):
    """The body of a network of examples/my_net.py. The library adds the same two linear heads."""

    def __init__(self, observation_space: gymnasium.spaces.Box, factory: str) -> None:
        module = getattr(my_net, factory)(observation_space, gymnasium.spaces.Discrete(1))
        super().__init__(observation_space, module.policy.in_features)
        self.body = module.body

    def forward(self, observations: torch.Tensor) -> torch.Tensor:
        return self.body(observations)


class SearchCallback(BaseCallback):
    def __init__(self, environment: str):
        super().__init__()
        self._goal = GOALS[environment]
        self._evaluate = Evaluation(environment, lambda seen: self.model.predict(seen, deterministic=True)[0])
        self._reached = False
        self.search: Search | None = None

    def _on_rollout_start(self) -> None:
        if self.search is None:
            self.search = Search(self._goal, self._evaluate)
        else:
            self._reached = self.search.ends_after(self.num_timesteps)

    def _on_step(self) -> bool:
        return not self._reached

    def _on_training_end(self) -> None:
        if self.search is not None and not self._reached:
            self.search.ends_after(self.num_timesteps)


def step(arguments: argparse.Namespace) -> Document:
    rates = []
    for environments in arguments.environments:
        batch = make_vec_env(arguments.environment, n_envs=environments, seed=1)
        batch.reset()
        rates.append(time_stepping(batch.step, random_actions(arguments.environment, environments), environments))
    return {"rates": rates}


def train(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    (environments,) = arguments.environments
    model = PPO(
        "MlpPolicy",
        make_vec_env("Pendulum-v1", n_envs=environments, seed=arguments.seed),
        n_steps=STEPS_PER_ROUND // environments,
        batch_size=64,
        n_epochs=10,
        learning_rate=3e-4,
        gamma=0.99,
        gae_lambda=0.95,
        clip_range=0.2,
        policy_kwargs={"features_extractor_class": SharedTrunk, "net_arch": []},
        device="cpu",
        seed=arguments.seed,
    )
    return time_rounds(model, arguments.rounds)


def train_module(arguments: argparse.Namespace) -> Document:
    """As `train`, with the network of examples/my_net.py that `--form` names."""
    torch.set_num_threads(arguments.threads)
    (environments,) = arguments.environments
    steps = arguments.steps_per_round or STEPS_PER_ROUND
    batch = make_vec_env(arguments.environment, n_envs=environments, seed=arguments.seed)
    network = {
        "features_extractor_class": ExampleBody,
        "features_extractor_kwargs": {"factory": arguments.form or "make"},
        "net_arch": [],
        "ortho_init": False,
    }
    settings = {"n_steps": steps // environments, "batch_size": 64, "n_epochs": 10, "policy_kwargs": network}
    model = PPO("MlpPolicy", batch, device="cpu", seed=arguments.seed, **settings)
    return time_rounds(model, arguments.rounds, steps)


def _vector_form(arguments: argparse.Namespace) -> dict[str, Any]:
    if arguments.form == "subprocesses":
        return {"vec_env_cls": SubprocVecEnv, "vec_env_kwargs": {"start_method": "fork"}}
    return {"vec_env_cls": DummyVecEnv}


def train_atari(arguments: argparse.Namespace) -> Document:
    """Our preset atari. The library's wrapper skips frames, so the emulator does not."""
    torch.set_num_threads(arguments.threads)
    (count,) = arguments.environments
    game = {"env_kwargs": {"frameskip": 1, "obs_type": "rgb"}, "wrapper_kwargs": {"terminal_on_life_loss": False}}
    games = make_atari_env(f"ale_py:{arguments.environment}", count, arguments.seed, **game, **_vector_form(arguments))
    settings = {"n_steps": 128, "batch_size": 256, "n_epochs": 4, "clip_range": 0.1, "ent_coef": 0.01}
    model = PPO("CnnPolicy", VecFrameStack(games, 4), 2.5e-4, device="cpu", seed=arguments.seed, **settings)
    return time_rounds(model, arguments.rounds, 128 * count)


def train_normalised(arguments: argparse.Namespace) -> Document:
    """As `train`, on `--environment` with our preset cleanrl, which is the library's defaults but for what is given here."""
    torch.set_num_threads(arguments.threads)
    (environments,) = arguments.environments
    form = _vector_form(arguments)
    batch = VecNormalize(make_vec_env(arguments.environment, n_envs=environments, seed=arguments.seed, **form))
    settings = {"learning_rate": lambda left: 3e-4 * left, "clip_range_vf": 0.2, "vf_coef": 0.25}
    steps = arguments.steps_per_round or STEPS_PER_ROUND
    model = PPO("MlpPolicy", batch, n_steps=steps // environments, device="cpu", seed=arguments.seed, **settings)
    return time_rounds(model, arguments.rounds, steps)


def time_rounds(model: PPO, rounds: int, steps_per_round: int = STEPS_PER_ROUND) -> Document:
    callback = RoundCallback()
    model.learn((rounds + 1) * steps_per_round, callback=callback)
    assert callback.rounds is not None
    callback.rounds.end_round()
    return {**callback.rounds.document(), "steps_per_round": steps_per_round}


def zoo_settings(environment: str) -> dict[str, Any]:
    """Of PPO, with the number of environments."""
    if environment == "Pendulum-v1":
        return {"environments": 4, "n_steps": 1024, "gamma": 0.9, "gae_lambda": 0.95, "n_epochs": 10, "ent_coef": 0.0,
                "learning_rate": 1e-3, "clip_range": 0.2, "use_sde": True, "sde_sample_freq": 4}  # fmt: skip
    return {"environments": 8, "n_steps": 32, "batch_size": 256, "gamma": 0.98, "gae_lambda": 0.8, "n_epochs": 20,
            "ent_coef": 0.0, "learning_rate": lambda left: 1e-3 * left, "clip_range": lambda left: 0.2 * left}  # fmt: skip


def fast_settings(preset: FastPreset) -> dict[str, Any]:
    """Likewise. Orthogonal weights and Adam's epsilon are the library's defaults."""
    return {
        "environments": preset.environments,
        "n_steps": preset.steps_per_round // preset.environments,
        "batch_size": preset.minibatch,
        "n_epochs": preset.epochs,
        "learning_rate": lambda left: preset.learning_rate * left,
        "gamma": preset.gamma,
        "gae_lambda": preset.gae_lambda,
        "clip_range": preset.clip,
        "vf_coef": preset.value_coefficient,
        "max_grad_norm": preset.max_gradient_norm,
        "policy_kwargs": {"net_arch": [*preset.hidden], "activation_fn": torch.nn.ReLU, "log_std_init": preset.initial_log_std},
    }


def reach(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    preset = FAST[arguments.environment]
    settings = zoo_settings(arguments.environment) if arguments.published else fast_settings(preset)
    batch = make_vec_env(arguments.environment, n_envs=settings.pop("environments"), seed=arguments.seed)
    model = PPO("MlpPolicy", batch, device="cpu", seed=arguments.seed, **settings)
    callback = SearchCallback(arguments.environment)
    model.learn(_ZOO_STEPS if arguments.published else preset.steps, callback=callback)
    assert callback.search is not None
    return callback.search.document()


_WORKS = {
    "step": Work(step, "DummyVecEnv; resets in the same step, as ours do"),
    "train": Work(train, "the same network; DummyVecEnv; the same number of samples and gradient steps"),
    "normalised": Work(train_normalised, "the same networks, samples and gradient steps; VecNormalize"),
    "module": Work(train_module, "the same PyTorch module, samples and gradient steps; DummyVecEnv"),
    "atari": Work(train_atari, "the same network, samples and gradient steps; AtariWrapper and VecFrameStack"),
    "reach": Work(reach, "fast is as ours; published are the settings of RL Baselines3 Zoo, 100,000 steps"),
    **sac_trpo.WORKS,
}

if __name__ == "__main__":
    run_peer("Stable-Baselines3", ("stable-baselines3", "sb3-contrib", "gymnasium", "numpy", "torch"), _WORKS)
