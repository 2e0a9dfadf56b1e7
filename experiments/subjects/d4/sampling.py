"""The PPO report's ways to sample a round.

With a vector environment, the main process chooses the actions. The environments are in that process or in one process
each (parallel), or in one Ray actor each (RayVecEnv, which the document calls distributed).
In distributed PPO, each Ray actor gets the weights and samples its share of the steps.
"""

from __future__ import annotations

import os
import signal
import time
from functools import cache
from typing import Any

import gymnasium
import numpy as np
import torch
from gymnasium.vector import AsyncVectorEnv, AutoresetMode, SyncVectorEnv

from experiments.subjects.d4.ppo import ActorCritic, OpenSettings, Rollout
from experiments.subjects.launch import RESOURCES
from experiments.subjects.local_ray import local_ray
from experiments.subjects.record import Blocking

ENVIRONMENT = "Pendulum-v1"
Transfers = dict[str, float]  # seconds, by purpose
Steps = list[tuple[Any, ...]]  # for each step, a small array of each field
_FIELDS = ("observations", "actions", "log_probs", "values", "rewards", "successors", "ended")
_PROCESSES: dict[int, int] = {}  # the actors' process ids, by their index


def _vector(environments: int, processes: bool = False) -> Any:
    makers: list[Any] = [lambda: Blocking(gymnasium.make(ENVIRONMENT))] * environments
    return (AsyncVectorEnv if processes else SyncVectorEnv)(makers, autoreset_mode=AutoresetMode.SAME_STEP)


def _stacked(steps: Steps) -> Rollout:
    return dict(zip(_FIELDS, map(np.stack, zip(*steps, strict=True)), strict=True))


class VectorSampler:
    def __init__(self, environments: int, seed: int, processes: bool = False, on_ray: bool = False):
        self._batch = RayVecEnv(environments) if on_ray else _vector(environments, processes)
        self._observations: Any = self._batch.reset(seed=seed)[0]

    def sample(self, model: ActorCritic, steps: int, step_seconds: float) -> tuple[Rollout, Transfers]:
        """Samples a rollout. It reports no transfers, since the pipes' time cannot be told from the steps'."""
        return _stacked(self.take_steps(model, steps, step_seconds)), {}

    @torch.no_grad()
    def take_steps(self, model: ActorCritic, steps: int, step_seconds: float) -> Steps:
        self._batch.set_attr("step_seconds", step_seconds)
        rows: Steps = []
        for _ in range(steps // self._batch.num_envs):
            before = self._observations
            distribution, values = model(torch.from_numpy(before))
            actions = distribution.sample()
            outcome: Any = self._batch.step(actions.numpy())
            self._observations, rewards, terminated, truncated, info = outcome
            ended, successors = terminated | truncated, self._observations.copy()
            for index in np.flatnonzero(ended):
                successors[index] = info["final_obs"][index]
            acted = (actions.numpy(), distribution.log_prob(actions).sum(-1).numpy(), values.numpy())
            rows.append((before, *acted, rewards.astype(np.float32), successors, ended))
        return rows

    def close(self) -> None:
        self._batch.close(terminate=True)


class RolloutActor:
    def begin(self, settings: OpenSettings, seed: int) -> int:
        torch.set_num_threads(1)
        torch.manual_seed(seed)
        self._model, self._sampler = ActorCritic(settings), VectorSampler(1, seed)
        return os.getpid()

    def host_environment(self) -> int:
        self._environment = _vector(1)
        return os.getpid()

    def call_environment(self, method: str, *arguments: Any, **keywords: Any) -> Any:
        return getattr(self._environment, method)(*arguments, **keywords)

    def set_weights(self, weights: dict[str, torch.Tensor]) -> float:
        """Loads the weights, and returns the time at which it had them."""
        self._model.load_state_dict(weights)
        return time.monotonic()

    def sample(self, steps: int, step_seconds: float) -> tuple[Rollout, float]:
        """Samples a rollout, and returns it with its finishing time on a clock that all processes share."""
        return self._sampler.sample(self._model, steps, step_seconds)[0], time.monotonic()

    def sample_lists(self, steps: int, step_seconds: float) -> tuple[Steps, float]:
        """As sample(), but leaves the steps unstacked, so that Ray serialises thousands of small arrays."""
        return self._sampler.take_steps(self._model, steps, step_seconds), time.monotonic()


@cache
def _actor(index: int) -> Any:
    """The Ray actor of this index. It takes seconds to import PyTorch, so later runs of the launch reuse it."""
    import ray

    if not ray.is_initialized():
        RESOURCES.enter_context(local_ray(cpus=1))
    return ray.remote(num_cpus=0)(RolloutActor).remote()


def _only(workers: int) -> list[Any]:
    """The first `workers` actors. Any others from an earlier run are paused, as they take CPU time even when idle."""
    for index, process in _PROCESSES.items():
        os.kill(process, signal.SIGCONT if index < workers else signal.SIGSTOP)
    return [_actor(index) for index in range(workers)]


class RayVecEnv:
    """The document's class of this name: each environment is an actor, and each of its steps a remote call."""

    def __init__(self, environments: int):
        import ray

        self.num_envs, self._get, self._actors = environments, ray.get, _only(environments)
        _PROCESSES.update(enumerate(ray.get([actor.host_environment.remote() for actor in self._actors])))

    def set_attr(self, name: str, value: Any) -> None:
        self._get([actor.call_environment.remote("set_attr", name, value) for actor in self._actors])

    def reset(self, seed: int) -> tuple[Any, None]:
        calls = [actor.call_environment.remote("reset", seed=seed + i) for i, actor in enumerate(self._actors)]
        return np.concatenate([observation for observation, _ in self._get(calls)]), None

    def step(self, actions: Any) -> tuple[Any, ...]:
        calls = [actor.call_environment.remote("step", actions[i : i + 1]) for i, actor in enumerate(self._actors)]
        *arrays, infos = zip(*self._get(calls), strict=True)
        return *map(np.concatenate, arrays), {"final_obs": [info.get("final_obs", [None])[0] for info in infos]}

    def close(self, terminate: bool) -> None:
        """Does nothing, since the actors stay for the next run."""


class RaySampler:
    """Samples with Ray actors. With `put` the weights are serialised once into the object store, not once per actor."""

    def __init__(self, workers: int, seed: int, settings: OpenSettings, put: bool = False, lists: bool = False):
        import ray

        self._sends_lists = lists
        # The last rollout's seconds between the events that parallel/transport/communication.hpp names.
        self.deliveries: Transfers = {}
        self._get, self._actors = ray.get, _only(workers)
        self._share: Any = ray.put if put else lambda weights: weights
        begun = [actor.begin.remote(settings, seed + index) for index, actor in enumerate(self._actors)]
        _PROCESSES.update(enumerate(ray.get(begun)))

    def sample(self, model: ActorCritic, steps: int, step_seconds: float) -> tuple[Rollout, Transfers]:
        """Samples a rollout. Weights are timed until all actors answer, and trajectories from when the last is done."""
        begin, weights = time.monotonic(), self._share(model.state_dict())
        loaded = self._get([actor.set_weights.remote(weights) for actor in self._actors])
        synchronised = time.monotonic()
        methods = [actor.sample_lists if self._sends_lists else actor.sample for actor in self._actors]
        parts = self._get([method.remote(steps // len(self._actors), step_seconds) for method in methods])
        if self._sends_lists:
            parts = [(_stacked(part), at) for part, at in parts]
        rollout = {name: np.concatenate([part[name] for part, _ in parts], axis=1) for name in _FIELDS}
        complete = max(at for _, at in parts)
        trajectories = time.monotonic() - complete
        self.deliveries = {"weights": max(loaded) - begin, "trajectories": trajectories}
        return rollout, {"weights": synchronised - begin, "trajectories": trajectories}
