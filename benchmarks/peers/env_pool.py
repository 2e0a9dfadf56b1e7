"""EnvPool: environments alone, stepped by `--threads` of its own (command_line.py has the usage)."""

from __future__ import annotations

import argparse
from collections.abc import Callable
from contextlib import closing
from typing import Any

import envpool
import numpy

from benchmarks.peers.command_line import Work, run_peer
from experiments.subjects.launch import Document
from benchmarks.peers.stepping import random_actions, step_in_rounds, time_stepping

# With `--form async`, the threads step one half of the environments while Python handles the other.
_ASYNCHRONOUS_BATCHES = 2
# HalfCheetah's observations and rewards need no contact forces, and prl does not compute them either.
_TASK_OPTIONS = {"HalfCheetah-v5": {"post_constraint": False}}


def _start_asynchronously(pool: Any) -> Callable[[Any], None]:
    """Returns a function that takes as many steps as there are environments, in whichever of them are ready first."""
    pool.async_reset()

    def step_ready_environments(actions: Any) -> None:
        for batch_actions in numpy.split(actions, _ASYNCHRONOUS_BATCHES):
            *_, info = pool.recv()
            pool.send(batch_actions, info["env_id"])

    return step_ready_environments


def step(arguments: argparse.Namespace) -> Document:
    is_asynchronous = arguments.form == "async"
    batches = _ASYNCHRONOUS_BATCHES if is_asynchronous else 1
    rates = []
    for environments in arguments.environments:
        if environments % batches:
            raise SystemExit(f"--form async needs a multiple of {batches} environments, not {environments}")
        pool = envpool.make(
            arguments.environment,
            env_type="gymnasium",
            num_envs=environments,
            batch_size=environments // batches,
            num_threads=arguments.threads,
            seed=1,
            **_TASK_OPTIONS.get(arguments.environment, {}),
        )
        with closing(pool):
            if is_asynchronous:
                step_all = _start_asynchronously(pool)
            else:
                pool.reset()
                step_all = pool.step
            if arguments.steps_per_round:
                return step_in_rounds(step_all, arguments)
            rates.append(time_stepping(step_all, random_actions(arguments.environment, environments), environments))
    return {"rates": rates}


if __name__ == "__main__":
    differences = (
        "resets take a step of their own, which is counted; in MuJoCo, prl lists the possible contacts in advance "
        "and skips cameras, lights, sensors and the search for islands, which changes no state"
    )
    run_peer("EnvPool", ("envpool", "numpy"), {"step": Work(step, differences)})
