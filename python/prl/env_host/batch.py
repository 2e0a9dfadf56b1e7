"""Steps and resets one worker's environments, and holds them to Gymnasium's `Env` contract."""

from __future__ import annotations

import functools
import math
import operator
from collections.abc import Mapping, Sequence
from typing import Any

from prl.env_host.actions import head_of, reader_of
from prl.env_host.description import Description
from prl.env_host.errors import ContractError
from prl.env_host.global_random import LateUseWatch, OnTrial, seeded_reset
from prl.env_host.images import image_of
from prl.env_host.infos import number_of
from prl.env_host.observations import Writer, flat_size, writer_of
from prl.env_host.shared_batch import IDLE, LAST_STEP, RESET, TERMINATED, TRUNCATED, SharedBatch
from prl.env_host.warn import wrapper_warnings
from prl.env_host.world import World, scalar_reward

# Indices cross as float32, which counts exactly up to here.
LARGEST_SIZE = 2**24
LARGEST_INT = 2**31 - 1
OLD_API = "that is the old Gym API, which Shimmy's GymV21CompatibilityV0 wrapper converts"


def _step_error(result: Any) -> ContractError:
    wanted = "not the 5 values (observation, reward, terminated, truncated, info)"
    if not isinstance(result, (tuple, list)):
        return ContractError(f"step() returned a {type(result).__name__}, {wanted}")
    return ContractError(f"step() returned {len(result)} values, {wanted}{': ' + OLD_API if len(result) == 4 else ''}")


class Batch:
    def __init__(self, environments: Sequence[Any], rescale: bool = False, info_keys: Sequence[str] = ()) -> None:
        if len({id(getattr(each, "unwrapped", each)) for each in environments}) < len(environments):
            raise ContractError("it returned the same object twice: every call must make a new environment")
        sizes = {
            (image_of(each), flat_size(each.observation_space), *head_of(each.action_space)) for each in environments
        }
        if len(sizes) > 1:
            raise ContractError("its spaces differ from one instance to the next")
        self._image, self._observation_size, _, head = sizes.pop()
        for name, size in (("observation", self._observation_size), ("action", sum(head))):
            if not 1 <= size <= LARGEST_SIZE:
                raise ContractError(f"its {name} space flattens to {size} values: prl takes 1 to {LARGEST_SIZE}")
        if self._image:
            self._observation_size = self._image.floats
        self._environments = environments
        self._seeded = list(environments)
        self._passed_trial = [False] * len(environments)
        self._late_use, self._steps = LateUseWatch(), 0
        self._rescale, self._info_keys = rescale, info_keys
        # A world rescales the actions of its agents itself.
        own = rescale and not isinstance(environments[0], World)
        self._read_actions = reader_of([each.action_space for each in environments], own)
        self._writers: list[Writer] = []

    @property
    def description(self) -> Description:
        first = self._environments[0]
        limit = getattr(getattr(first, "spec", None), "max_episode_steps", None) or 0
        limit = int(limit) if 0 < limit <= LARGEST_INT else 0
        more: dict[str, Any] = {"rescaled": self._rescale, "warnings": tuple(wrapper_warnings(first))}
        if isinstance(first, World):
            return Description(
                first.agent_observation_size, limit, first.agent_actions, agents=len(first.agents), **more
            )
        return Description(self._observation_size, limit, first.action_space, self._image, **more)

    def map(self, descriptor: int) -> SharedBatch:
        action_size = math.prod(self._environments[0].action_space.shape)
        shared = SharedBatch(
            descriptor, len(self._environments), self._observation_size, action_size, len(self._info_keys)
        )
        self._writers = [
            self._image.writer(row) if self._image else writer_of(each.observation_space, row)
            for each, row in zip(self._environments, shared.observations, strict=True)
        ]
        return shared

    def run(self, shared: SharedBatch) -> None:
        actions = self._read_actions(shared.actions)
        progress, rewards, ends = shared.progress, shared.rewards, shared.ends
        for i, command in enumerate(shared.commands):
            if command == IDLE:
                continue
            progress[0] += 1
            if command == RESET:
                # Many simulators take no larger seed than a C int.
                self._seed(i, shared.seeds[i] & LARGEST_INT)
                continue
            result = self._step(i, actions[i])
            try:
                observation, reward, terminated, truncated, info = result
            except (TypeError, ValueError):
                raise _step_error(result) from None
            self._writers[i](observation)
            try:
                rewards[i] = reward
            except TypeError:
                rewards[i] = scalar_reward(reward)
            try:
                end = (TERMINATED if terminated else 0) | (TRUNCATED if truncated or command == LAST_STEP else 0)
            except ValueError:
                raise ContractError("step() returned an array as terminated or truncated, not a bool") from None
            ends[i] = end
            if end:
                shared.final_observations[i] = shared.observations[i]
                if self._info_keys:
                    shared.infos[i] = [number_of(info, key) for key in self._info_keys]
                progress[0] += 1
                self._begin(i, self._seeded[i].reset())
        self._steps += 1
        if self._steps == self._late_use.next_look and all(map(operator.is_, self._seeded, self._environments)):
            self._late_use.look()

    def _step(self, i: int, action: Any) -> Any:
        try:
            return self._seeded[i].step(action)
        except ValueError as error:
            # A wrapper trips over four values before they get here.
            if "expected 5, got 4" in str(error):
                raise ValueError(f"{error}; if step() returns 4 values, {OLD_API}") from error
            raise

    def _seed(self, i: int, seed: int) -> None:
        environment = self._environments[i]
        # Spaces have generators of their own, and some environments sample from them.
        environment.observation_space.seed(seed ^ 1)
        environment.action_space.seed(seed ^ 2)
        try:
            result, self._seeded[i] = seeded_reset(environment, seed)
        except TypeError as error:
            if "unexpected keyword argument 'seed'" in str(error):
                raise TypeError(f"{error}; if reset() takes no seed, {OLD_API}") from error
            raise
        if self._seeded[i] is environment and not self._passed_trial[i]:
            self._seeded[i] = OnTrial(environment, functools.partial(self._end_trial, i))
        self._late_use, self._steps = LateUseWatch(), 0
        self._begin(i, result)

    def _end_trial(self, i: int, stepped: Any) -> None:
        self._seeded[i], self._passed_trial[i] = stepped, stepped is self._environments[i]

    def _begin(self, i: int, result: Any) -> None:
        pair = isinstance(result, (tuple, list)) and len(result) == 2
        if not pair or not (result[1] is None or isinstance(result[1], Mapping)):
            raise ContractError(f"reset() did not return (observation, info); if it returns no info, {OLD_API}")
        self._writers[i](result[0])
