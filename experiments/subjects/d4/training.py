"""The PPO report's training loop: sample a round, then learn from it on the GPU or on one CPU thread."""

from __future__ import annotations

import argparse
import time
from contextlib import closing
from dataclasses import fields
from typing import Any

import torch
from numpy.typing import NDArray

from experiments.subjects.d4.ppo import Learner, OpenSettings
from experiments.subjects.d4.sampling import ENVIRONMENT, RaySampler, VectorSampler
from experiments.subjects.evaluation import Evaluation
from experiments.subjects.launch import Document
from experiments.subjects.record import Rounds

_WARMUP_STEPS = 64
# Gymnasium seeds environment i with seed + i. This keeps the streams of different runs apart.
_SEED_SPACING = 1_000_000


def train(options: argparse.Namespace) -> Document:
    """Trains, and returns the measured part of the record. `options.device` becomes the device that was taken."""
    if options.device == "auto":
        options.device = "cuda" if torch.cuda.is_available() else "cpu"
    document = _train(options)
    if options.device == "cuda":
        document["gpu"] = {"device": torch.cuda.get_device_name()}
    return document


def _train(options: argparse.Namespace) -> Document:
    torch.set_num_threads(1)
    torch.manual_seed(options.seed)
    settings = OpenSettings(**{field.name: getattr(options, field.name) for field in fields(OpenSettings)})
    learner, seed = Learner(settings, options.device), _SEED_SPACING * options.seed
    if options.collect == "ray":
        lists = options.trajectories == "lists"
        return _rounds(options, learner, RaySampler(options.workers, seed, settings, options.weights == "put", lists))
    with closing(
        VectorSampler(options.envs, seed, options.collect == "processes", options.collect == "ray-vector")
    ) as sampler:
        return _rounds(options, learner, sampler)


def _rounds(options: argparse.Namespace, learner: Learner, sampler: RaySampler | VectorSampler) -> Document:
    @torch.no_grad()
    def mean_action(observations: NDArray[Any]) -> Any:
        return learner.model(torch.from_numpy(observations))[0].mean.numpy()

    def evaluate(episodes: int, stream: int) -> float:
        return Evaluation(ENVIRONMENT, mean_action, episodes, _SEED_SPACING * options.seed + 100_000 * stream)()

    rounds = Rounds()
    for _ in range(options.warmup_rounds):
        learner.update(sampler.sample(learner.model, max(_WARMUP_STEPS, 2 * options.envs), 0.0)[0])
    while rounds.steps < options.steps:
        begin = time.monotonic()
        rollout, transfers = sampler.sample(learner.model, options.steps_per_round, options.step_cost)
        collected = time.monotonic()
        learner.update(rollout)
        rounds.add(rollout["rewards"].size, collected - begin, time.monotonic() - collected, transfers)
        if isinstance(sampler, RaySampler):
            rounds.add_deliveries(sampler.deliveries)
        if options.evaluate_every and len(rounds.curve) % options.evaluate_every == 0:
            rounds.curve[-1]["evaluation_return"] = evaluate(options.evaluation_episodes, stream=1)
    document = rounds.document()
    if episodes := options.final_episodes:
        document["final_evaluation"] = {"episodes": episodes, "action": "mean", "mean": evaluate(episodes, stream=2)}
    return document
