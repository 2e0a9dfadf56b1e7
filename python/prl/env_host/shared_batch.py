"""The arrays that prl and the host share: SimulatorArrays (core/simulator.hpp), laid out by shared_batch.hpp."""

from __future__ import annotations

import mmap
from typing import Any

import numpy as np
from numpy.typing import DTypeLike, NDArray

IDLE, RESET, STEP, LAST_STEP = range(4)
TERMINATED, TRUNCATED, GAME_GOES_ON, RESET_STEP = 1, 2, 8, 16


class SharedBatch:
    """The shared arrays. Those of scalars are memoryviews, which index several times faster than NumPy's arrays."""

    def __init__(self, descriptor: int, count: int, observation_size: int, action_size: int, infos: int = 0) -> None:
        self._memory = mmap.mmap(descriptor, 0)
        self.size = len(self._memory)
        self._used = 0
        self.progress = self._place(np.uint64, 1).data
        self.reset_seconds: Any = self._place(np.float64, 1).data
        self.seeds = self._place(np.uint64, count).data
        self.infos = self._place(np.float64, count, infos)
        self.actions = self._place(np.float32, count, action_size)
        self.observations = self._place(np.float32, count, observation_size)
        self.final_observations = self._place(np.float32, count, observation_size)
        self.rewards: Any = self._place(np.float32, count).data
        self.commands = self._place(np.uint8, count).data
        self.ends = self._place(np.uint8, count).data

    def _place(self, dtype: DTypeLike, *shape: int) -> NDArray[Any]:
        array: NDArray[Any] = np.ndarray(shape, dtype, self._memory, self._used)
        self._used += array.nbytes
        return array
