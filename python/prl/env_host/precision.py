"""Notices 64-bit observations whose changes are lost in the float32 that the network takes."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from prl.env_host.warn import Kind, warn

WATCHED, JUDGED_EVERY = 256, 32
# Smaller changes are rounding noise, as in a unit quaternion at rest.
SMALLEST_CHANGE = 1e-3
FEWEST_LEVELS = 4


class PrecisionWatch:
    def __init__(self, name: str) -> None:
        self.left = WATCHED
        self._name = name
        self._seen: list[NDArray[Any]] = []

    def see(self, array: NDArray[Any]) -> None:
        self.left -= 1
        self._seen.append(np.array(array, np.float64).ravel())
        if self.left % JUDGED_EVERY:
            return
        low, high = np.min(self._seen, axis=0), np.max(self._seen, axis=0)
        self._seen = [low, high]
        with np.errstate(all="ignore"):
            spacing = np.abs(np.spacing(high.astype(np.float32)))
            lost = (high - low >= SMALLEST_CHANGE) & (high - low < FEWEST_LEVELS * spacing)
        for i in np.flatnonzero(lost)[:1]:
            warn(
                Kind.LOST_PRECISION,
                f"{self._name} changes by {high[i] - low[i]:.3g} around {high[i]:.3g} at index {i}, where float32 "
                f"has steps of {spacing[i]:.3g}, so the network cannot see it: subtract the offset in the environment",
            )
