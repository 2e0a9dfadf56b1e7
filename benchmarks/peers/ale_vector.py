"""ale-py's C++ vector environment alone, with `--threads` threads (command_line.py has the usage)."""

from __future__ import annotations

import argparse

import ale_py
import gymnasium

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.stepping import random_actions, time_stepping
from experiments.subjects.launch import Document


def step(arguments: argparse.Namespace) -> Document:
    gymnasium.register_envs(ale_py)
    (count,) = arguments.environments
    batch = gymnasium.make_vec(arguments.environment, count, num_threads=arguments.threads, autoreset_mode="SameStep")
    batch.reset(seed=1)
    return {"rates": [time_stepping(batch.step, random_actions(arguments.environment, count), count)]}


if __name__ == "__main__":
    run_peer("ale-py", ("ale-py", "gymnasium", "numpy"), {"step": Work(step, "the same emulator and preprocessing")})
