"""EnvPool: environments alone, stepped by `--threads` of its own (command_line.py has the usage)."""

from __future__ import annotations

import argparse
from contextlib import closing

import envpool

from benchmarks.peers.command_line import Document, Work, run_peer
from benchmarks.peers.stepping import random_actions, step_in_rounds, time_stepping


def step(arguments: argparse.Namespace) -> Document:
    rates = []
    for environments in arguments.environments:
        batch = envpool.make(
            arguments.environment, env_type="gymnasium", num_envs=environments, num_threads=arguments.threads, seed=1
        )
        batch.reset()
        with closing(batch):
            if arguments.steps_per_round:
                return step_in_rounds(batch.step, arguments)
            rates.append(time_stepping(batch.step, random_actions(arguments.environment, environments), environments))
    return {"rates": rates}


if __name__ == "__main__":
    run_peer("EnvPool", ("envpool", "numpy"), {"step": Work(step, "resets take a step of their own, which is counted")})
