"""Finds out whether an environment's constructor draws another task for each instance, which one table cannot learn.

This is part of the replay check. Instances are given the same seeds and actions.
"""

from __future__ import annotations

import contextlib
import random
import time
from collections.abc import Callable
from typing import Any

import numpy as np

from prl.env_host import ending
from prl.env_host.constructor_seeds import ConstructorSeeds
from prl.env_host.global_random import seeded_reset
from prl.env_host.loading import Factory
from prl.env_host.setting import Setting
from prl.env_host.states import StateFields

_DIFFERENT_INSTANCES = (
    "the environment's constructor draws random numbers, and its instances answer the same seeds and actions "
    "differently, so one table is trained on several tasks and evaluated on others: give the constructor a fixed seed, "
    "or draw the task in reset() and show it in the observation"
)
_OTHER_INSTANCES = 4
_EPISODES = 20
_STEPS_OF_EPISODE = 30
_MOST_SECONDS = 0.5  # for each instance

# The first state, and then each step's state, reward and termination.
_Episode = list[Any]


def _episodes_of(environment: Any, setting: Setting) -> list[_Episode]:
    row = np.zeros(1, np.float32)
    write_state = StateFields(environment, environment.observation_space, "none", setting.ignored).writer(row)
    space = environment.action_space
    deadline = time.monotonic() + _MOST_SECONDS
    episodes: list[_Episode] = []
    # A random action may be illegal, and the training reports any real fault.
    with contextlib.suppress(Exception):
        for seed in range(_EPISODES):
            actions = random.Random(seed)
            (observation, _), _ = seeded_reset(environment, seed)
            write_state(observation)
            episodes.append([int(row[0])])
            for _ in range(_STEPS_OF_EPISODE):
                if time.monotonic() > deadline:
                    return episodes
                action = int(space.start) + actions.randrange(int(space.n))
                observation, reward, terminated, truncated, _ = environment.step(action)
                if not terminated:
                    write_state(observation)
                episodes[-1].append((int(row[0]), float(reward), bool(terminated)))
                if terminated or truncated:
                    break
    return episodes


def _disagree(first: list[_Episode], second: list[_Episode]) -> bool:
    """Episodes that begin in different states are not compared, since a table can tell those apart."""
    for episode, other in zip(first, second):
        steps = min(len(episode), len(other))
        if episode[0] == other[0] and episode[:steps] != other[:steps]:
            return True
    return False


def _states_of(episodes: list[_Episode]) -> set[int]:
    """The states in which an action is chosen."""
    states = set()
    for first_state, *steps in episodes:
        states.add(first_state)
        states.update(state for state, _, terminated in steps if not terminated)
    return states


def instance_warnings(
    first: Any, factory: Factory, seeding: ConstructorSeeds, setting: Setting, tell_progress: Callable[[], None]
) -> tuple[str, ...]:
    """Compares `first` with further instances, which it makes and closes."""
    # An instance's number may stand for a port, and this interpreter has only one number.
    if not (setting.table and seeding.constructor_drew) or factory.takes_index():
        return ()
    episodes = _episodes_of(first, setting)
    again = _episodes_of(first, setting)
    if _disagree(episodes, again):
        return ()  # it does not even repeat itself, of which other warnings tell
    states = [_states_of(episodes)]
    for number in range(1, _OTHER_INSTANCES + 1):
        tell_progress()
        try:
            with seeding.constructing(setting.first_index + number):
                other = factory.single(factory.call(setting.first_index))
        except Exception:
            return ()  # its simulator may allow only one instance in a process
        try:
            other_episodes = _episodes_of(other, setting)
        finally:
            ending.close(other)
        if _disagree(episodes, other_episodes):
            return (_DIFFERENT_INSTANCES,)
        states.append(_states_of(other_episodes))
    # If no two instances share a state, an evaluation's instances will meet states that the table has never seen.
    share_no_state = all(states) and len(set().union(*states)) == sum(map(len, states))
    return (_DIFFERENT_INSTANCES,) if share_no_state and states[0] == _states_of(again) else ()
