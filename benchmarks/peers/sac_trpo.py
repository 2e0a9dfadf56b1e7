"""Stable-Baselines3's SAC and sb3-contrib's TRPO with the settings of the suite's presets."""

from __future__ import annotations

import argparse
from typing import Any

import torch
from sb3_contrib import TRPO
from stable_baselines3 import SAC
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.vec_env import VecNormalize

from benchmarks.peers.command_line import Work
from benchmarks.peers.evaluation import Evaluation
from benchmarks.peers.training import (
    GOALS,
    SAC_EVALUATION_STEPS,
    SAC_STEPS,
    STEPS_PER_ROUND,
    CountedRounds,
    Goal,
    Search,
)
from experiments.subjects.launch import Document


def _time_rounds(model: Any, steps: int, arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    rounds = CountedRounds()
    for _ in range(arguments.rounds + 1):
        model.learn(steps, reset_num_timesteps=False)
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": steps}


def sac(arguments: argparse.Namespace) -> Document:
    model = SAC("MlpPolicy", arguments.environment, 1e-3, learning_starts=0, device="cpu", seed=arguments.seed)
    return _time_rounds(model, arguments.steps_per_round or 128, arguments)


def trpo(arguments: argparse.Namespace) -> Document:
    (environments,) = arguments.environments
    batch = VecNormalize(make_vec_env(arguments.environment, n_envs=environments, seed=arguments.seed))
    settings = {
        "n_steps": STEPS_PER_ROUND // environments,
        "target_kl": 0.04,
        "cg_max_steps": 25,
        "n_critic_updates": 20,
    }
    return _time_rounds(TRPO("MlpPolicy", batch, device="cpu", **settings), STEPS_PER_ROUND, arguments)


def reach(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    model = SAC(
        "MlpPolicy",
        make_vec_env(arguments.environment, n_envs=8, seed=arguments.seed),
        learning_rate=3e-3,
        gamma=0.98,
        tau=0.02,
        batch_size=64,
        learning_starts=512,
        ent_coef="auto_0.2",
        train_freq=4,
        gradient_steps=32,
        policy_kwargs={"net_arch": [64, 64]},
        device="cpu",
        seed=arguments.seed,
    )
    evaluate = Evaluation(arguments.environment, lambda seen: model.predict(seen, deterministic=True)[0])
    search = Search(Goal(GOALS[arguments.environment].mean_return, SAC_EVALUATION_STEPS), evaluate)
    while not search.ends_after(model.num_timesteps) and model.num_timesteps < SAC_STEPS:
        model.learn(SAC_EVALUATION_STEPS, reset_num_timesteps=False)
    return search.document()


WORKS = {
    "sac": Work(sac, "the same networks and batch, one update a step"),
    "trpo": Work(trpo, "sb3-contrib; the same networks, samples, iterations and epochs; VecNormalize"),
    "sac-reach": Work(reach, "the settings of preset fast"),
}
