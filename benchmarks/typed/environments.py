"""Other people's environments with masks, hidden state, symbols, a Dict with a screen, or a batch of their own."""

from __future__ import annotations

from importlib import import_module
from typing import Any

import gymnasium
import numpy as np


class _RaisesIfIllegal(gymnasium.Wrapper[Any, Any, Any, Any]):
    def action_masks(self) -> Any:
        self._mask = self.env.get_wrapper_attr("action_masks")()
        return self._mask

    def step(self, action: Any) -> Any:
        if not self._mask[action]:
            raise ValueError(f"the action {action} is masked")
        return super().step(action)


def masked() -> Any:
    return _RaisesIfIllegal(import_module("sb3_contrib.common.envs").InvalidActionEnvDiscrete(80, 100, 60))


def repeat_previous() -> Any:
    return gymnasium.make("popgym:popgym-RepeatPreviousEasy-v0")


def no_velocities() -> Any:
    space = gymnasium.spaces.Box(-5, 5, (2,), np.float32)
    return gymnasium.wrappers.TransformObservation(gymnasium.make("CartPole-v1"), lambda seen: seen[::2], space)


def grid() -> Any:
    return import_module("minigrid.wrappers").ImgObsWrapper(gymnasium.make("MiniGrid-Empty-5x5-v0"))


def doom() -> Any:
    small = import_module("vizdoom").ScreenResolution.RES_160X120
    return gymnasium.make("vizdoom.gymnasium_wrapper:VizdoomBasic-v1", frame_skip=4, screen_resolution=small)


def pool(num_envs: int, seed: Any = 0) -> Any:
    return import_module("envpool").make_gymnasium("CartPole-v1", num_envs=num_envs, seed=seed, num_threads=1)
