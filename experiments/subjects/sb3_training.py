"""Stable-Baselines3 with the settings of prl's preset `solve` or `benchmark`, as a row of a study with a stopwatch.

The training is evaluated and stopped as `prl train --stop-at-return` does it. Each evaluation prints a line of JSON
without seconds, so that the study's own clock times it.
"""

from __future__ import annotations

import argparse
import json
from typing import Any

import gymnasium
import numpy as np
import torch
from stable_baselines3 import PPO, SAC
from stable_baselines3.common.base_class import BaseAlgorithm
from stable_baselines3.common.callbacks import BaseCallback
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.evaluation import evaluate_policy
from stable_baselines3.common.utils import LinearSchedule
from stable_baselines3.common.vec_env import DummyVecEnv, SubprocVecEnv, VecEnv, VecNormalize, sync_envs_normalization

ENVIRONMENTS = 16
_IN_A_ROW = 5
_EVALUATION_SEED_OFFSET = 1_000_000
_SAC_TASK = "InvertedDoublePendulum-v5"
# The keywords of the algorithm's constructor, by environment. A test compares them with the preset.
KEYWORDS: dict[str, dict[str, Any]] = {
    "HalfCheetah-v5": {
        "n_steps": 128,
        "batch_size": 256,
        "n_epochs": 8,
        "learning_rate": LinearSchedule(8e-4, 0.0, 1.0),
        "gamma": 0.97,
        "gae_lambda": 0.8,
        "policy_kwargs": {"net_arch": [128, 128], "activation_fn": torch.nn.ReLU, "log_std_init": -0.7},
    },
    "LunarLander-v3": {
        "n_steps": 64,
        "batch_size": 128,
        "n_epochs": 10,
        "learning_rate": LinearSchedule(1e-3, 0.0, 1.0),
        "gamma": 0.995,
        "gae_lambda": 0.93,
        "ent_coef": 0.003,
        "policy_kwargs": {"net_arch": [64, 64], "activation_fn": torch.nn.ReLU},
    },
    _SAC_TASK: {
        "train_freq": 2,
        "gradient_steps": -1,
        "batch_size": 128,
        "learning_rate": 4e-3,
        "learning_starts": 512,
        "gamma": 0.98,
        "tau": 0.05,
        "policy_kwargs": {"net_arch": [64, 64]},
    },
}
# The preset `benchmark` changes only these settings of PPO on HalfCheetah-v5.
BENCHMARK_ENVIRONMENTS = 64
BENCHMARK_KEYWORDS: dict[str, Any] = KEYWORDS["HalfCheetah-v5"] | {
    "n_steps": 32,
    "policy_kwargs": KEYWORDS["HalfCheetah-v5"]["policy_kwargs"] | {"log_std_init": -1.2},
}


class ShortFirstEpisode(gymnasium.Wrapper[Any, Any, Any, Any]):
    """Truncates the first episode after so many steps, as --stagger-resets does."""

    def __init__(self, env: gymnasium.Env[Any, Any], steps: int) -> None:
        super().__init__(env)
        self._steps_left = steps

    def step(self, action: Any) -> tuple[Any, Any, bool, bool, dict[str, Any]]:
        observation, reward, terminated, truncated, info = self.env.step(action)
        self._steps_left -= 1
        return observation, reward, terminated, truncated or self._steps_left == 0, info


class StopAtReturn(BaseCallback):  # type: ignore[misc]
    """Evaluates between an update and the next rollout, always from the same start states."""

    def __init__(self, options: argparse.Namespace, envs: VecEnv) -> None:
        super().__init__()
        self._options = options
        self._envs = envs
        self._rounds = 0
        self._at_target = 0

    def _on_rollout_start(self) -> None:
        if self._rounds and self._rounds % self._options.evaluate_every == 0:
            self._evaluate()
        self._rounds += 1

    def _on_step(self) -> bool:
        return self._at_target < _IN_A_ROW

    def _evaluate(self) -> None:
        if isinstance(self._envs, VecNormalize):
            sync_envs_normalization(self.training_env, self._envs)
        self._envs.seed(self._options.seed + _EVALUATION_SEED_OFFSET)
        returns, _ = evaluate_policy(self.model, self._envs, self._envs.num_envs, return_episode_rewards=True)
        mean = float(np.mean(returns))
        self._at_target = self._at_target + 1 if mean >= self._options.stop_at_return else 0
        print(json.dumps({"steps": self.model.num_timesteps, "evaluation_return": mean}), flush=True)


def _training_envs(options: argparse.Namespace, count: int) -> VecEnv:
    def make(index: int) -> gymnasium.Env[Any, Any]:
        env = gymnasium.make(options.env)
        if options.env != "HalfCheetah-v5":
            return env
        assert env.spec and env.spec.max_episode_steps
        return ShortFirstEpisode(env, env.spec.max_episode_steps * (index + 1) // count)

    factories: list[Any] = [lambda index=index: make(index) for index in range(count)]
    # Forked workers need not import PyTorch again.
    return DummyVecEnv(factories) if options.vec_env == "dummy" else SubprocVecEnv(factories, start_method="fork")


def train(options: argparse.Namespace) -> None:
    torch.set_num_threads(options.threads)
    is_benchmark = getattr(options, "preset", "solve") == "benchmark"
    keywords = BENCHMARK_KEYWORDS if is_benchmark else KEYWORDS[options.env]
    envs = _training_envs(options, BENCHMARK_ENVIRONMENTS if is_benchmark else ENVIRONMENTS)
    evaluation_envs = make_vec_env(options.env, options.evaluation_episodes)
    model: BaseAlgorithm
    if options.env == _SAC_TASK:
        model = SAC("MlpPolicy", envs, seed=options.seed, device="cpu", **keywords)
    else:
        envs = VecNormalize(envs, gamma=keywords["gamma"])
        evaluation_envs = VecNormalize(evaluation_envs, training=False, norm_reward=False)
        model = PPO("MlpPolicy", envs, seed=options.seed, device="cpu", **keywords)
    model.learn(options.steps, StopAtReturn(options, evaluation_envs))
    envs.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--env", choices=KEYWORDS, required=True)
    parser.add_argument("--preset", choices=("solve", "benchmark"), default="solve")
    parser.add_argument("--vec-env", choices=("dummy", "subproc"), default="dummy")
    parser.add_argument("--threads", type=int, default=1, help="PyTorch's threads")
    parser.add_argument("--stop-at-return", type=float, required=True)
    for name in ("--steps", "--evaluate-every", "--evaluation-episodes", "--seed"):
        parser.add_argument(name, type=int, required=True)
    options = parser.parse_args()
    if options.preset == "benchmark" and options.env != "HalfCheetah-v5":
        parser.error("--preset benchmark is set up only for --env HalfCheetah-v5")
    train(options)


if __name__ == "__main__":
    main()
