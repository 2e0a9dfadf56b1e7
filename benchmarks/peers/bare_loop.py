"""Steps Python environments with nothing around them: python -m benchmarks.peers.bare_loop ID|pool COUNT FILE.

Actions are random and drawn beforehand. FILE gets the steps and seconds as JSON.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

import gymnasium
import numpy as np

from benchmarks.peers.stepping import time_stepping

_ACTION_SETS = 512


def pool(num_envs: int, seed: Any = 0) -> Any:
    return import_module("envpool").make_gymnasium("CartPole-v1", num_envs=num_envs, seed=seed, num_threads=1)


def _loop(environments: list[Any], actions: Any) -> Callable[[Any], None]:
    """A function that takes all the actions, so that no call of ours lies between two steps."""
    pairs = [pair for chosen in actions for pair in zip(environments, chosen, strict=True)]

    def run(_: Any) -> None:
        for environment, action in pairs:
            _, _, terminated, truncated, _ = environment.step(action)
            if terminated or truncated:
                environment.reset()

    return run


def main(name: str, count: int, output: Path) -> None:
    environments: list[Any] = [pool(count)] if name == "pool" else [gymnasium.make(name) for _ in range(count)]
    for seed, environment in enumerate(environments):
        environment.reset(seed=None if name == "pool" else seed)
    actions = np.random.default_rng(1).integers(environments[0].action_space.n, size=(_ACTION_SETS, count))
    if name == "pool":
        timed = time_stepping(environments[0].step, actions, count)
    else:
        timed = time_stepping(_loop(environments, actions), [None], actions.size)
    output.write_text(json.dumps(timed), encoding="utf-8")


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), Path(sys.argv[3]))
