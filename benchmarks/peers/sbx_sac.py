"""SBX: Stable-Baselines3's SAC with its updates compiled by JAX (command_line.py has the usage)."""

from __future__ import annotations

import argparse

import jax
from sbx import SAC

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.jax_cache import keep_compiled_programs
from benchmarks.peers.training import CountedRounds
from experiments.subjects.launch import Document

STEPS = 128
# SBX compiles this many updates into one call.
UPDATES_AT_ONCE = 32


def sac(arguments: argparse.Namespace) -> Document:
    keep_compiled_programs()
    model = SAC(
        "MlpPolicy",
        arguments.environment,
        1e-3,
        learning_starts=0,
        train_freq=UPDATES_AT_ONCE,
        gradient_steps=UPDATES_AT_ONCE,
        seed=arguments.seed,
    )
    steps = arguments.steps_per_round or STEPS
    # The second call can compile too, and a round may have only one.
    model.learn(UPDATES_AT_ONCE)
    rounds = CountedRounds()
    for _ in range(arguments.rounds + 1):
        model.learn(steps, reset_num_timesteps=False)
        jax.block_until_ready(model.policy.actor_state)
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": steps}


if __name__ == "__main__":
    run_peer(
        "SBX", ["sbx-rl", "jax"], {"sac": Work(sac, "the same networks and batch, one update a step, 32 in a call")}
    )
