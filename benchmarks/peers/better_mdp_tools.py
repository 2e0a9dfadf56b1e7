"""bettermdptools: the textbook's loops of Q-learning and SARSA in NumPy (command_line.py has the usage)."""

from __future__ import annotations

import argparse
import contextlib
import io
from typing import Any

import gymnasium
from bettermdptools.algorithms.rl import RL

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.training import CountedRounds
from experiments.subjects.launch import Document

# The library trains for a number of episodes, and keeps a copy of the table after each. These outlast a measurement.
EPISODES = 200_000
STEPS_PER_ROUND = 8192


class _EnoughStepsError(Exception):
    """Ends the library's loop, which has no limit on steps."""


def train(arguments: argparse.Namespace) -> Document:
    """Times the algorithm that the work names, with a constant epsilon of 0.1 and a constant step size of 0.5."""
    environment = gymnasium.make(arguments.environment)
    step = environment.step
    rounds = CountedRounds()
    steps = 0

    def counted_step(action: Any) -> Any:
        nonlocal steps
        steps += 1
        if steps % STEPS_PER_ROUND == 0:
            rounds.end_round()
            if steps > arguments.rounds * STEPS_PER_ROUND:
                raise _EnoughStepsError
        return step(action)

    # Counting in a callback would slow the library down: it builds a context object for every call of one.
    environment.step = counted_step  # type: ignore[method-assign]
    learner = RL(environment)
    learn = learner.sarsa if arguments.work == "sarsa" else learner.q_learning
    # The library draws a progress bar on standard error.
    with contextlib.suppress(_EnoughStepsError), contextlib.redirect_stderr(io.StringIO()):
        learn(
            init_alpha=0.5, min_alpha=0.5, init_epsilon=0.1, min_epsilon=0.1, n_episodes=EPISODES, seed=arguments.seed
        )
    return {**rounds.document(), "steps_per_round": STEPS_PER_ROUND}


if __name__ == "__main__":
    work = Work(train, "one environment, whose agent always acts with the newest table; copies it after each episode")
    run_peer("bettermdptools", ["bettermdptools", "gymnasium", "numpy"], {"q-learning": work, "sarsa": work})
