"""What an environment does that keeps it from being learned. prl prints each kind once and records it."""

from __future__ import annotations

from enum import IntEnum
from typing import Any


class Kind(IntEnum):
    """WarningKind of envs/runtime/environment_warnings.hpp."""

    LOST_PRECISION = 0
    GLOBAL_RANDOM = 1
    DEAD_AGENT_STAYS = 2
    DEAD_AGENT_REWARD = 3
    MISSING_INFO = 4
    EMPTY_MASK = 5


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


def wrapper_warnings(environment: Any) -> list[str]:
    found = {}
    # Not getattr: a wrapper may pass unknown names on.
    while (inner := getattr(environment, "__dict__", {}).get("env")) not in (None, environment):
        for name in (kind.__name__ for kind in type(environment).__mro__):
            if name in _STATEFUL_WRAPPERS and getattr(environment, "update_running_mean", True):
                found[name] = f"the environment is wrapped in {name}, so {_STATEFUL_WRAPPERS[name]}"
        environment = inner
    return list(found.values())
