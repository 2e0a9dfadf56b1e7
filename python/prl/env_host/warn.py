"""Warnings about what may keep an environment from being learned. prl prints each kind once and records it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import IntEnum
from typing import Any

from prl.env_host.attributes import own_attribute


class Kind(IntEnum):
    """WarningKind of envs/runtime/environment_warnings.hpp."""

    LOST_PRECISION = 0
    GLOBAL_RANDOM = 1
    DEAD_AGENT_STAYS = 2
    DEAD_AGENT_REWARD = 3
    MISSING_INFO = 4
    EMPTY_MASK = 5
    CLIPPED_ACTIONS = 9
    UNKNOWN_AUTORESET = 11
    LATE_MASK = 12
    EARLY_RANDOM = 13
    TORCH_RANDOM = 14
    OWN_GENERATOR = 15
    SHORTER_LIMIT = 16
    SLOW_EXIT = 17
    FAILED_CLOSE = 18
    SHARED_VARIABLE = 19
    IDENTICAL_AGENTS = 20
    EARLIER_INFO = 21


unsent: list[tuple[Kind, str]] = []
_raised: set[Kind] = set()
_STATEFUL_WRAPPERS = {
    "NormalizeObservation": "its statistics are not saved with the policy, and evaluations start without them: "
    "remove it and give --normalise-observations true",
    "NormalizeReward": "reported returns are scaled, by other statistics in every instance: "
    "remove it and give --normalise-rewards true",
}


def warn(kind: Kind, text: str) -> None:
    if kind not in _raised:
        _raised.add(kind)
        unsent.append((kind, " ".join(text.split())[:400]))


def layers_of(environment: Any) -> list[Any]:
    """The environment's wrappers from the outside in, and last the environment itself."""
    layers: list[Any] = []
    while environment is not None and not any(environment is layer for layer in layers):
        layers.append(environment)
        # getattr() is avoided, since a wrapper may pass unknown names on.
        environment = own_attribute(environment, "env", own_attribute(environment, "venv"))
    return layers


def _stateful_wrappers(outermost: Any) -> Iterator[str]:
    for environment in layers_of(outermost)[:-1]:
        names = [kind.__name__ for kind in type(environment).__mro__]
        if "VecNormalize" in names and environment.training:
            yield from ["NormalizeObservation"] * environment.norm_obs + ["NormalizeReward"] * environment.norm_reward
        for name in _STATEFUL_WRAPPERS.keys() & names:
            if getattr(environment, "update_running_mean", True):
                yield name


def wrapper_warnings(environment: Any, of_members: Iterable[str] = ()) -> list[str]:
    """Warnings about wrappers that keep statistics. `of_members` names those inside a vector environment."""
    names = dict.fromkeys([*_stateful_wrappers(environment), *of_members])
    return [f"the environment is wrapped in {name}, so {_STATEFUL_WRAPPERS[name]}" for name in names]
