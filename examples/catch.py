"""Catch, from pixels: a ball falls, and a paddle must be under it when it lands.

    prl train --env py:examples/catch.py:Catch --algorithm ppo --steps 20000

The return is 1 for a catch and -1 for a miss. The paddle can always get there in time, so the best mean return is 1. A
paddle that does not look catches one ball in five, for -0.6. The task is that of Mnih et al., "Recurrent models of
visual attention" (2014), on a smaller grid.
"""

from __future__ import annotations

from typing import Any

import gymnasium
import numpy as np
from numpy.typing import NDArray

CELLS = 5
Pixels = NDArray[np.uint8]


class Catch(gymnasium.Env[Pixels, np.int64]):
    """Actions are left, stay and right. Images are 40x40, with one grey channel first or three colours last."""

    def __init__(self, channels_last: bool = False, cell_pixels: int = 8) -> None:
        side = CELLS * cell_pixels
        self._shape = (side, side, 3) if channels_last else (1, side, side)
        self.observation_space = gymnasium.spaces.Box(0, 255, self._shape, np.uint8)
        self.action_space = gymnasium.spaces.Discrete(3)
        self._channels_last, self._cell_pixels = channels_last, cell_pixels
        self._row = self._column = self._paddle = 0

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> tuple[Pixels, dict[str, Any]]:
        super().reset(seed=seed)
        self._row, self._column, self._paddle = 0, int(self.np_random.integers(CELLS)), CELLS // 2
        return self._image(), {}

    def step(self, action: np.int64) -> tuple[Pixels, float, bool, bool, dict[str, Any]]:
        self._paddle = min(max(self._paddle + int(action) - 1, 0), CELLS - 1)
        self._row += 1
        landed = self._row == CELLS - 1
        reward = (1.0 if self._paddle == self._column else -1.0) if landed else 0.0
        return self._image(), reward, landed, False, {}

    def _image(self) -> Pixels:
        image, size = np.zeros(self._shape, np.uint8), self._cell_pixels
        for colour, (row, column) in enumerate([(self._row, self._column), (CELLS - 1, self._paddle)]):
            plane = image[:, :, colour] if self._channels_last else image[0]
            plane[row * size : (row + 1) * size, column * size : (column + 1) * size] = 255
        return image
