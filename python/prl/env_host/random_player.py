"""Takes random legal actions in a batch of one environment that is never trained on."""

from __future__ import annotations

import time
from typing import Any

import numpy as np

from prl.env_host.actions import head_of
from prl.env_host.shared_batch import LAST_STEP, RESET, STEP, SharedBatch
from prl.env_host.world import REWARD


class RandomPlayer:
    def __init__(self, batch: Any, shared: SharedBatch, time_limit: int, action_seed: int = 0) -> None:
        self.shared = shared
        self._batch = batch
        self._time_limit = time_limit
        self._action_seed = action_seed
        description = batch.description
        # A row begins with the bytes of its images.
        self.image_floats = sum(image.floats for image in (description.image, *description.further_images) if image)
        self._kind, self._counts = head_of(description.action_space)
        choices = sum(self._counts)
        rows = shared.observations.reshape(max(1, description.agents), -1)
        self._masks = np.ones((len(rows), choices), np.float32)
        if description.agents and self._kind == "discrete":
            self._masks = rows[:, REWARD - choices : REWARD]
        elif description.mask_source != "none":
            self._masks = rows[:, -choices:]

    def reset(self, seed: int) -> None:
        """Seeds the environment. The actions start anew, and are the same for every seed."""
        self._elapsed = 0
        self._generator = np.random.default_rng(self._action_seed)
        self.shared.seeds[0] = seed
        self.shared.commands[0] = RESET
        self._batch.run(self.shared)

    def step(self, truncate: bool = False) -> float:
        """Returns the CPU time that this thread has spent in the environment."""
        actions = self._generator.uniform(-1, 1, self._masks.shape)
        if self._kind != "box":
            scores = np.where(self._masks, actions, -np.inf)
            heads = np.split(scores, np.cumsum(self._counts)[:-1], axis=1)
            actions = np.stack([head.argmax(axis=1) for head in heads], axis=1)
        self.shared.actions[0] = actions.ravel()
        self._elapsed += 1
        self.shared.commands[0] = LAST_STEP if truncate or self._elapsed == self._time_limit else STEP
        began = time.thread_time()
        self._batch.run(self.shared)
        if self.shared.ends[0]:
            self._elapsed = 0
        return time.thread_time() - began
