"""Reads the numbers that --log-info names from an `info`."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

from prl.env_host.warn import Kind, warn


class AgentInfos(list[Any]):
    """The infos of all agents. A key's value is the mean over the agents that have it."""


def _number(info: Any, key: str) -> float:
    if isinstance(info, AgentInfos):
        numbers = [number for own in info if math.isfinite(number := _number(own, key))]
        return sum(numbers) / len(numbers) if numbers else math.nan
    if not isinstance(info, Mapping):
        return math.nan
    if key not in info:
        outer, dot, inner = key.partition(".")
        return _number(info.get(outer), inner) if dot else math.nan
    return _single_number(info[key])


def _single_number(value: Any) -> float:
    """The float in a number, or in a list or any library's array with one element. Anything else gives NaN."""
    if isinstance(value, (list, tuple)) and len(value) == 1:
        return _single_number(value[0])
    try:
        # Unlike np.asarray(), item() also reads a tensor that is on a GPU or has a gradient.
        number = value.item() if hasattr(value, "item") else value
        return math.nan if isinstance(number, (str, bytes)) else float(number)
    except (TypeError, ValueError, RuntimeError, OverflowError):
        return math.nan


def number_of(info: Any, key: str) -> float:
    """The number under `key`, or NaN with a warning if there is none. A dot leads into a nested dictionary."""
    if not math.isfinite(number := _number(info, key)):
        warn(
            Kind.MISSING_INFO, f"--log-info: an episode ended without a number {key!r} in its info; means leave it out"
        )
    return number


class EarlierInfoWatch:
    """Notices a key that is 0 in an episode's last step and was not before, among an interpreter's first infos."""

    def __init__(self, keys: Sequence[str]) -> None:
        self.left = 100_000 if keys else 0
        self._keys = keys
        self._non_zero: dict[int, set[str]] = {}  # the keys so far in each instance's episode

    def restart(self, instance: int) -> None:
        self._non_zero.pop(instance, None)

    def see(self, instance: int, info: Any, ended: bool) -> None:
        if not self.left:
            return
        self.left -= 1
        earlier = self._non_zero.setdefault(instance, set())
        for key in self._keys:
            number = _number(info, key)
            if abs(number) > 0:
                earlier.add(key)
            elif ended and number == 0 and key in earlier:
                self.left = 0
                warn(
                    Kind.EARLIER_INFO,
                    f"--log-info: {key!r} was non-zero during an episode but 0 in its last step, and only the last "
                    "step counts: for a sum or for 'at any step', let a wrapper put the running sum or maximum in info",
                )
        if ended:
            self.restart(instance)
