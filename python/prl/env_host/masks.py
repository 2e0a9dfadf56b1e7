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
from prl.env_host.warn import Kind, warn
from prl.observation_parts import MASK_KEYS, flat_mask

SOURCES = {"method": "action_masks()", "observation": "the observation", "info": "info"}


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


class MaskWriter:
    def __init__(self, action_space: Any, source: str) -> None:
        _, counts = head_of(action_space)
        self.size = sum(counts)
        self._starts = np.cumsum((0, *counts[:-1]))
        self._keys = list(action_space.spaces) if isinstance(action_space, spaces.Dict) else None
        self._name = f"the action mask of {SOURCES[source]}"

    def flat(self, mask: Any) -> NDArray[Any]:
        if mask is None:
            raise ContractError(f"{self._name} is missing: give it in every step, or give --action-masks false")
        try:
            flat = flat_mask(mask, self._keys)
        except (TypeError, ValueError, LookupError):
            flat = np.empty(0)
        if flat.shape != (self.size,) or flat.dtype.kind not in "biuf":
            raise ContractError(f"{self._name} does not have {self.size} numbers, one for each choice of an action")
        return flat

    def write(self, mask: Any, row: NDArray[np.float32], ended: bool) -> None:
        """Writes a mask into `row`. After an episode's end nobody acts, so the mask may then be missing or empty."""
        if mask is None and ended:
            row.fill(1)
            return
        row[:] = self.flat(mask)
        if np.count_nonzero(row) if len(self._starts) == 1 else np.logical_or.reduceat(row, self._starts).all():
            return
        for part in np.split(row, self._starts[1:]):
            if not part.any():
                part.fill(1)
        if not ended:
            warn(Kind.EMPTY_MASK, f"{self._name} allowed no action, so prl allowed all: end the episode in that step")


class LateMaskWatch:
    """Notices a mask that steps give and resets do not, in the first steps of a run."""

    def __init__(self, watch: bool) -> None:
        self.left = 1000 * watch

    def after_reset(self, info: Any) -> None:
        if self.left and mask_in(info) is not None:
            self.left = 0  # find_masks() has said why it is of no use

    def after_step(self, info: Any) -> None:
        self.left = max(0, self.left - 1)
        if self.left and mask_in(info) is not None:
            warn(
                Kind.LATE_MASK,
                "step() gives an action mask in its info and reset() does not, so prl takes illegal actions too: "
                "return it from reset() as well, or give --action-masks false",
            )


def find_masks(action_space: Any, method: Callable[[], Any] | None, observation: Any, info: Any) -> tuple[str, str]:
    """The source of masks after a reset, and a warning if the only ones are of no use."""
    warning = ""
    if head_of(action_space)[0] == "box":
        return "none", warning
    for source in SOURCES:
        try:
            mask = method and method() if source == "method" else mask_in(info if source == "info" else observation)
            if mask is None:
                continue
            if np.isin(MaskWriter(action_space, source).flat(mask), (0, 1)).all():
                return source, ""
            reason = f"the action mask of {SOURCES[source]} has other values than 0 and 1"
        except ContractError as error:
            reason = str(error)
        except Exception as error:
            reason = f"action_masks() raised {type(error).__name__}"
        warning = warning or f"{reason}, so prl takes illegal actions too: correct it, or give --action-masks false"
    return "none", warning
