"""Finds a single agent's action mask, and writes it as one float for each output of the policy's head."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.actions import head_of
from prl.env_host.attributes import own_attribute
from prl.env_host.errors import ContractError
from prl.observation_parts import MASK_KEYS, flat_mask

SOURCES = {"method": "action_masks()", "observation": "the observation", "info": "info"}
_IGNORE = "or give --action-masks false"


def mask_method(environment: Any) -> Callable[[], Any] | None:
    """action_masks() of the environment, or of the outermost one that it wraps and that has it."""
    while environment is not None:
        if callable(method := getattr(environment, "action_masks", None)):
            found: Callable[[], Any] = method
            return found
        inner = own_attribute(environment, "env")
        environment = None if inner is environment else inner
    return None


def mask_in(entries: Any) -> Any:
    """The action mask in an observation or an info, or None if it has none."""
    if isinstance(entries, Mapping):
        for key in MASK_KEYS:
            if key in entries:
                return entries[key]
    return None


def require_binary(mask: NDArray[Any], name: str) -> None:
    # An additive mask has 0 for a legal action, so taking every other number for 1 would invert it.
    if np.count_nonzero(mask) != np.count_nonzero(mask == 1):
        raise ContractError(f"{name} has other values than 0 and 1: give 1 for a legal action and 0 for any other")


class MaskWriter:
    def __init__(self, action_space: Any, source: str) -> None:
        _, counts = head_of(action_space)
        self.size = sum(counts)
        self._starts = np.cumsum((0, *counts[:-1]))
        self._keys = list(action_space.spaces) if isinstance(action_space, spaces.Dict) else None
        self._name = f"the action mask of {SOURCES[source]}"

    def flat(self, mask: Any) -> NDArray[Any]:
        if mask is None:
            raise ContractError(f"{self._name} is missing: give it after every reset and step, {_IGNORE}")
        try:
            flat = flat_mask(mask, self._keys)
        except (TypeError, ValueError, LookupError):
            flat = np.empty(0)
        if flat.shape != (self.size,) or flat.dtype.kind not in "biuf":
            raise ContractError(f"{self._name} needs {self.size} numbers, one for each choice: correct it, {_IGNORE}")
        if flat.dtype.kind != "b":
            require_binary(flat, self._name)
        return flat

    def write(self, mask: Any, row: NDArray[np.float32], ended: bool) -> None:
        """Writes a mask into `row`. After an episode's end nobody acts, so the mask may then be missing or empty."""
        if mask is None and ended:
            row.fill(1)
            return
        row[:] = self.flat(mask)
        if np.count_nonzero(row) if len(self._starts) == 1 else np.logical_or.reduceat(row, self._starts).all():
            return
        if not ended:
            raise ContractError(
                f"{self._name} has only zeros for an action, so no choice is legal: give 1 for a choice, such as "
                f"one that does nothing, end the episode in that step, {_IGNORE}"
            )
        for part in np.split(row, self._starts[1:]):
            if not part.any():
                part.fill(1)


def refuse_late_mask(info: Any) -> None:
    """Checks an info of an environment whose first reset gave no mask. Its earlier actions may have been illegal."""
    if mask_in(info) is not None:
        raise ContractError(
            "its info has an action mask, and that of its first reset() had none, so prl cannot know the legal actions "
            f"of every step: return the mask from every reset() and step(), {_IGNORE}"
        )


def find_masks(action_space: Any, method: Callable[[], Any] | None, observation: Any, info: Any) -> str:
    """The first source that has a usable mask after a reset. Raises ContractError if there are only unusable ones."""
    if head_of(action_space)[0] == "box":
        return "none"
    if method and observation is None:
        return "method"  # the reset has failed, which the run's own first reset reports
    errors = []
    for source, entries in zip(SOURCES, (method, mask_in(observation), mask_in(info))):
        if entries is None:
            continue
        writer = MaskWriter(action_space, source)
        try:
            writer.write(entries() if source == "method" else entries, np.empty(writer.size, np.float32), False)
        except ContractError as error:
            errors.append(error)
        except Exception as error:
            errors.append(ContractError(f"action_masks() raised {error!r} after a reset: correct it, {_IGNORE}"))
        else:
            return source
    if errors:
        raise errors[0]
    return "none"
