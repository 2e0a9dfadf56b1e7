"""Tells the drift of a physics engine from a fault that the replay check must report.

Such an engine keeps its contacts and their order across resets. Episodes of one seed, as in Gymnasium's BipedalWalker,
then begin alike and drift apart, although a whole run repeats. Each play here has a row for each observation.
"""

from __future__ import annotations

import sys
from typing import Any

import numpy as np
from numpy.typing import NDArray

_ENGINES = ("Box2D", "pybullet", "pymunk", "mujoco", "mujoco_py", "dartpy", "sapien")
# The limits below are shares of the mean distance of an observation from the play's mean.
_AT_THE_START = 0.02
_AFTER_ONE_STEP = 0.2
_OF_ANOTHER_WORLD = 0.5


def _distances(play: NDArray[Any], other: NDArray[Any]) -> NDArray[Any]:
    return np.asarray(np.abs(play - other).mean(axis=1))


def _spread(play: NDArray[Any]) -> float:
    return float(_distances(play, play.mean(axis=0)).mean())


def is_drift(play: NDArray[Any], replay: NDArray[Any], starts: list[bool]) -> bool:
    """Whether an engine is loaded and the episodes begin alike. `starts` marks their first observations."""
    if not any(engine in sys.modules for engine in _ENGINES):
        return False
    distances, spread = _distances(play, replay), _spread(play)
    # The median allows for a single episode whose first step meets another contact.
    after_one_step = np.median(distances[1:][starts[:-1]])
    return not ((distances[starts] > _AT_THE_START * spread).any() or after_one_step > _AFTER_ONE_STEP * spread)


def exceeds_drift(play: NDArray[Any], replay: NDArray[Any], other: NDArray[Any]) -> bool:
    """Whether `other` is as far from the play as another episode would be, and much further than the replay."""
    drift = float(np.median(_distances(play, replay)))
    return bool(np.median(_distances(play, other)) > max(3 * drift, _OF_ANOTHER_WORLD * _spread(play)))
