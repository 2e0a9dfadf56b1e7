"""Rejax: PPO and gymnax's environments as one compiled JAX program (command_line.py has the usage)."""

from __future__ import annotations

import argparse

import jax
from rejax import PPO

from benchmarks.peers import rejax_gpu
from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.equal_ppo import BATCHES, EPOCHS, HIDDEN
from benchmarks.peers.jax_cache import keep_compiled_programs
from benchmarks.peers.training import CountedRounds
from experiments.subjects.launch import Document

# One call takes this many steps, so that Python's share of the time is negligible.
STEPS_OF_A_CALL = 65_536


def train(arguments: argparse.Namespace) -> Document:
    """Times Rejax's PPO. `--form` names the activation."""
    keep_compiled_programs()
    (environments,) = arguments.environments
    batches = BATCHES[environments]
    steps = environments * batches.steps
    algorithm = PPO.create(
        env=arguments.environment,
        agent_kwargs={"activation": arguments.form or "relu", "hidden_layer_sizes": HIDDEN},
        num_envs=environments,
        num_steps=batches.steps,
        num_minibatches=steps // batches.minibatch,
        num_epochs=EPOCHS,
        max_grad_norm=0.5,
    )
    state = algorithm.init_state(jax.random.PRNGKey(arguments.seed))
    call = jax.jit(
        lambda first: jax.lax.fori_loop(
            0, STEPS_OF_A_CALL // steps, lambda _, now: algorithm.train_iteration(now), first
        )
    )
    # The first call's result has other weak types than its argument, so the second would compile again.
    state = call(state)
    rounds = CountedRounds()
    for _ in range(arguments.rounds + 1):
        state = jax.block_until_ready(call(state))
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": STEPS_OF_A_CALL}


if __name__ == "__main__":
    semantics = "the same networks and batches; clips gradients by element, and does not bootstrap after truncation"
    run_peer("Rejax", ["rejax", "jax", "gymnax"], {"train": Work(train, semantics), **rejax_gpu.WORKS})
