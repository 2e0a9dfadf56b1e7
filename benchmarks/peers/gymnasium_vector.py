"""Gymnasium's vector environments alone (command_line.py has the usage).

`--form` is the name of a vectorisation: sync (one after another), async (a process each) or vector_entry_point
(environments that are written as arrays: CartPole-v1 alone has them).
"""

from __future__ import annotations

import argparse
from contextlib import closing

import gymnasium

from benchmarks.peers.command_line import Work, run_peer
from experiments.subjects.launch import Document
from benchmarks.peers.stepping import random_actions, step_in_rounds, time_stepping


def step(arguments: argparse.Namespace) -> Document:
    rates = []
    for environments in arguments.environments:
        batch = gymnasium.make_vec(arguments.environment, environments, vectorization_mode=arguments.form or "sync")
        batch.reset(seed=1)
        with closing(batch):
            if arguments.steps_per_round:
                return step_in_rounds(batch.step, arguments)
            rates.append(time_stepping(batch.step, random_actions(arguments.environment, environments), environments))
    return {"rates": rates}


if __name__ == "__main__":
    run_peer("Gymnasium", ("gymnasium", "numpy"), {"step": Work(step, "resets take a step of their own, which is counted")})
