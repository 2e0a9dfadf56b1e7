"""Rejax's PPO on a GPU. Each training is one compiled program, from its first weights to its last."""

from __future__ import annotations

import argparse
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import jax
from rejax import PPO
from rejax.evaluate import evaluate

from benchmarks.peers import gpu_work
from benchmarks.peers.command_line import Work
from benchmarks.peers.equal_ppo import HIDDEN
from benchmarks.peers.jax_cache import keep_compiled_programs
from benchmarks.peers.training import EVALUATION_EPISODES, GOALS
from experiments.subjects.launch import Document

_DIFFERENCES = (
    "the same networks and batches; clips gradients by element, and does not bootstrap after truncation; "
    "its clipping of the value's loss is turned off, as prl's is"
)


class _Ppo(PPO):  # type: ignore[misc]
    """Rejax always clips the value's loss, which slows its learning at these settings."""

    def update_critic(self, state: Any, batch: Any) -> Any:
        def loss(weights: Any) -> Any:
            errors = self.critic.apply(weights, batch.trajectories.obs) - batch.targets
            return self.vf_coef * (errors**2).mean()

        critic = state.critic_ts
        return state.replace(critic_ts=critic.apply_gradients(grads=jax.grad(loss)(critic.params)))


def _device() -> Document:
    device = jax.devices()[0]
    if device.platform != "gpu":
        raise SystemExit("JAX sees no GPU: install jax[cuda13] beside Rejax")
    setting = jax.config.jax_default_matmul_precision
    default = "TF32" if float(device.compute_capability) >= 8 else "float32"
    names = {None: default, "default": default, "highest": "float32"}
    return {"device": device.device_kind, "precision": names.get(setting, setting)}


def _algorithm(training: gpu_work.Ppo) -> Any:
    return _Ppo.create(
        env=training.environment,
        agent_kwargs={"activation": "tanh", "hidden_layer_sizes": HIDDEN},
        num_envs=training.environments,
        num_steps=gpu_work.STEPS_OF_EACH,
        num_minibatches=gpu_work.MINIBATCHES,
        num_epochs=training.epochs,
        learning_rate=training.learning_rate,
        gamma=training.gamma,
        ent_coef=0.0,
        max_grad_norm=0.5,
    )


def _train(algorithm: Any, rounds: int, key: Any) -> Any:
    state = algorithm.init_state(key)
    state = jax.lax.fori_loop(0, rounds, lambda _, now: algorithm.train_iteration(now), state)
    return state.actor_ts.params, state.critic_ts.params


def speeds(arguments: argparse.Namespace) -> Document:
    """Times all trainings in one launch, so that they compile side by side."""
    device = _device()
    keep_compiled_programs()
    key = jax.random.PRNGKey(arguments.seed)
    trainings = gpu_work.timed_trainings(arguments.environments)
    with ThreadPoolExecutor() as pool:
        traced = (jax.jit(partial(_train, _algorithm(training), training.rounds)).lower(key) for training in trainings)
        programs = list(pool.map(lambda program: program.compile(), traced))
    rates = {}
    for training, program in zip(trainings, programs, strict=True):
        jax.device_get(program(key))  # warms up
        begin = time.perf_counter()
        jax.device_get(program(key))
        rates[training.name] = training.rounds * training.steps_per_round / (time.perf_counter() - begin)
    return {**device, "rates": rates}


def _mean_return(algorithm: Any, state: Any) -> Any:
    def most_probable_action(observation: Any, _key: Any) -> Any:
        return algorithm.actor.apply(state.actor_ts.params, observation[None], method="_action_dist").mode()[0]

    _, returns = evaluate(most_probable_action, state.rng, algorithm.env, algorithm.env_params, EVALUATION_EPISODES)
    return returns.mean()


def hold_target(arguments: argparse.Namespace) -> Document:
    """Trains until the target is held. It compiles anew, as a user's first run does."""
    device = _device()
    training = gpu_work.TO_TARGET
    algorithm = _algorithm(training)

    def goes_on(progress: tuple[Any, Any, Any]) -> Any:
        _, rounds, in_a_row = progress
        return (rounds < training.rounds) & (in_a_row < gpu_work.EVALUATIONS_IN_A_ROW)

    def one_round(progress: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        state, rounds, in_a_row = progress
        state = algorithm.train_iteration(state)
        reaches = _mean_return(algorithm, state) >= GOALS[training.environment].mean_return
        return state, rounds + 1, jax.numpy.where(reaches, in_a_row + 1, 0)

    def train(seed: Any) -> Any:
        state = algorithm.init_state(jax.random.PRNGKey(seed))
        return jax.lax.while_loop(goes_on, one_round, (state, 0, 0))[1:]

    rounds, in_a_row = map(int, jax.jit(train)(arguments.seed))
    return {**device, "steps": rounds * training.steps_per_round, "held": in_a_row == gpu_work.EVALUATIONS_IN_A_ROW}


WORKS = {"gpu-speeds": Work(speeds, _DIFFERENCES), "gpu-target": Work(hold_target, _DIFFERENCES)}
