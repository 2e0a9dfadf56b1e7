"""Times a peer's environments: as benchmarks/micro/environment_stepping.cpp does ours, under random actions drawn beforehand,
finished episodes reset on the way."""

from __future__ import annotations

import argparse
import time
from collections.abc import Callable, Iterable
from itertools import cycle, islice
from typing import Any

import numpy
from numpy.typing import NDArray

from benchmarks.peers.training import CountedRounds

_ACTION_SETS = 16
_SIMULATOR_ACTION_SETS = 1024  # as benchmarks/micro/simulator_stepping.cpp has
_ATARI_ACTION_SETS = 256
_WARM_UP_SECONDS = 0.1
_SECONDS = 0.4


def random_actions(environment: str, environments: int) -> list[NDArray[Any]]:
    """Sets of actions, each for one step of all environments."""
    generator = numpy.random.default_rng(1)
    if environment == "HalfCheetah-v5":
        return list(generator.uniform(-1, 1, (_SIMULATOR_ACTION_SETS, environments, 6)).astype(numpy.float32))
    if environment == "LunarLander-v3":
        return list(generator.integers(0, 4, (_SIMULATOR_ACTION_SETS, environments)))
    if environment == "ALE/Pong-v5":
        return list(generator.integers(0, 6, (_ATARI_ACTION_SETS, environments)))
    if environment == "CartPole-v1":
        return [generator.integers(0, 2, environments) for _ in range(_ACTION_SETS)]
    return [generator.uniform(-2, 2, (environments, 1)).astype(numpy.float32) for _ in range(_ACTION_SETS)]


def time_stepping(step: Callable[[Any], object], actions: Iterable[Any], environments: int) -> dict[str, float]:
    """`step` takes an element of `actions` and steps all environments once."""
    sets = list(actions)

    def run(least_seconds: float) -> tuple[int, float]:
        calls = 0
        begin = time.perf_counter()
        while (taken := time.perf_counter() - begin) < least_seconds:
            for chosen in sets:
                step(chosen)
            calls += len(sets)
        return calls, taken

    run(_WARM_UP_SECONDS)
    calls, taken = run(_SECONDS)
    return {"environments": environments, "steps": calls * environments, "seconds": taken}


def step_in_rounds(step: Callable[[Any], object], arguments: argparse.Namespace) -> dict[str, Any]:
    """Rounds of `--steps-per-round` steps, between which the program can wait for its turn."""
    (environments,) = arguments.environments
    actions = cycle(random_actions(arguments.environment, environments))
    calls = arguments.steps_per_round // environments
    rounds = CountedRounds()
    for _ in range(arguments.rounds + 1):
        for chosen in islice(actions, calls):
            step(chosen)
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": calls * environments}
