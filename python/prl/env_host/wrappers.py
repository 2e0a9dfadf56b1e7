"""Applies the wrappers that the arguments prl.env_wrapper and prl.frame_stack name, as RL Baselines3 Zoo does."""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from typing import Any

import gymnasium
import numpy as np

from prl.env_host.errors import ContractError

# No parameter of a constructor can have these names.
ENV_WRAPPER = "prl.env_wrapper"
FRAME_STACK = "prl.frame_stack"


class FrameStack(gymnasium.Wrapper):
    """Joins the last observations along their last axis or an image's channels, with zeros before the episode began.

    Gymnasium's FrameStackObservation adds an axis, so its stack of images is no image.
    """

    def __init__(self, env: Any, count: int) -> None:
        super().__init__(env)
        space = env.observation_space
        if not isinstance(space, gymnasium.spaces.Box) or not space.shape:
            raise ContractError(f"frame_stack needs a Box: add gymnasium.wrappers.FlattenObservation as {ENV_WRAPPER}")
        is_image = len(space.shape) == 3 and space.dtype == np.uint8
        self._axis = 0 if is_image and np.argmin(space.shape) == 0 else -1
        self._blank = [np.zeros_like(space.low)] * count
        self._frames = self._blank
        low = np.concatenate([np.minimum(space.low, 0)] * count, self._axis)
        high = np.concatenate([np.maximum(space.high, 0)] * count, self._axis)
        self.observation_space = gymnasium.spaces.Box(low, high, dtype=low.dtype.type)

    def _stacked(self, observation: Any) -> Any:
        # A copy, since the environment may write its next observation into the same array.
        self._frames = [*self._frames[1:], np.array(observation)]
        return np.concatenate(self._frames, self._axis)

    def reset(self, **keywords: Any) -> tuple[Any, Any]:
        observation, info = self.env.reset(**keywords)
        self._frames = self._blank
        return self._stacked(observation), info

    def step(self, action: Any) -> tuple[Any, Any, bool, bool, Any]:
        observation, reward, terminated, truncated, info = self.env.step(action)
        return self._stacked(observation), reward, terminated, truncated, info


def _class_and_keywords(wrapper: Any) -> tuple[Any, Mapping[str, Any]]:
    name = wrapper
    keywords: Any = {}
    if isinstance(wrapper, Mapping) and len(wrapper) == 1:
        ((name, keywords),) = wrapper.items()
    if not isinstance(name, str) or "." not in name.strip(".") or not isinstance(keywords, Mapping):
        raise ContractError(f"env_wrapper has {wrapper!r}: give MODULE.CLASS, or {{MODULE.CLASS: {{KEY: VALUE}}}}")
    module, _, attribute = name.rpartition(".")
    found = getattr(importlib.import_module(module), attribute, None)
    # A file of hyperparameters must not be able to call just any function.
    if not isinstance(found, type) or not issubclass(found, gymnasium.Wrapper):
        raise ContractError(
            f"env_wrapper {name} is no subclass of gymnasium.Wrapper: name one, or apply it in a py: factory"
        )
    return found, keywords


def _refuse_twice(environment: Any, class_name: str, argument: str) -> None:
    # gymnasium.make adds a TimeLimit itself, and the shorter of two limits simply holds.
    while isinstance(environment, gymnasium.Wrapper) and class_name != "TimeLimit":
        if type(environment).__name__ == class_name:
            raise ContractError(
                f"it has a {class_name} already, and {argument} would add another: remove one of them, as "
                f"--env-arg {argument}=None does"
            )
        environment = environment.env


def wrapped(environment: Any, env_wrapper: Any = None, frame_stack: Any = None) -> Any:
    """`env_wrapper` is MODULE.CLASS, or {MODULE.CLASS: keyword arguments}, or a list of those from the inside out."""
    if not env_wrapper and frame_stack is None:
        return environment
    if not isinstance(environment, gymnasium.Env):
        raise ContractError("env_wrapper and frame_stack are for a single gymnasium.Env: wrap others in a py: factory")
    made = environment
    if env_wrapper:
        for wrapper in env_wrapper if isinstance(env_wrapper, (list, tuple)) else [env_wrapper]:
            kind, keywords = _class_and_keywords(wrapper)
            _refuse_twice(made, kind.__name__, ENV_WRAPPER)
            environment = kind(environment, **keywords)
    if frame_stack is None:
        return environment
    if type(frame_stack) is not int or frame_stack < 1:
        raise ContractError(f"frame_stack is {frame_stack!r}: give a whole number from 1")
    _refuse_twice(made, "FrameStackObservation", FRAME_STACK)
    return FrameStack(environment, frame_stack)
