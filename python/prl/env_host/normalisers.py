"""Switches off the wrappers that normalise by running statistics, so that prl can normalise in their place.

Each instance would have its own statistics, no policy would hold them, and returns would be scaled. Wrappers further
out get raw values from then on. A clip among them, as in CleanRL's make_env, is therefore switched off too: prl clips
what it normalises.
"""

from __future__ import annotations

import copy
import sys
from collections.abc import Iterable
from numbers import Number
from typing import Any

import numpy as np
from gymnasium.spaces import Box

from prl.env_host.attributes import own_attribute
from prl.env_host.errors import ContractError
from prl.env_host.warn import layers_of

OBSERVATION, REWARD = "observation", "reward"
# The attribute in which a wrapper keeps its statistics, by the wrapper's class.
STATISTICS = {"NormalizeObservation": "obs_rms", "NormalizeReward": "return_rms"}
# These only select, order or delay the entries of observations.
_REARRANGING = {"DelayObservation", "FilterObservation", "FlattenObservation", "TimeAwareObservation"}
_PROBES = np.array([-1e4, -30, -3, -0.5, 0.25, 2, 30, 1e4], np.float32)


def _class_names(layer: Any) -> set[str]:
    return {kind.__name__ for kind in type(layer).__mro__}


def _refusal(layer: Any, value: str) -> ContractError:
    name = type(layer).__name__
    return ContractError(
        f"its wrapper {name} changes {value}s that another wrapper has normalised, and prl must do that normalisation "
        f"itself to save its statistics and report true returns: apply {name} first, or remove it"
    )


def _bypass(layer: Any) -> None:
    layer.step = layer.env.step
    layer.reset = layer.env.reset


def _holds_given_statistics(layer: Any, updates: bool) -> bool:
    """Whether the user has frozen statistics of observations. They are then a fixed part of the task."""
    statistics = layer.obs_rms.values() if isinstance(layer.obs_rms, dict) else [layer.obs_rms]
    return not updates and any(np.any(one.mean != 0) or np.any(one.var != 1) for one in statistics)


def _switch_off_layer(layer: Any) -> set[str]:
    """Switches the wrapper off if it normalises, and returns what it normalised."""
    names = _class_names(layer)
    values = set()
    if "VecNormalize" in names:
        if layer.norm_obs and not _holds_given_statistics(layer, layer.training):
            layer.norm_obs = False
            values.add(OBSERVATION)
        if layer.norm_reward:
            layer.norm_reward = False
            values.add(REWARD)
    elif any(own_attribute(layer, STATISTICS[name]) is not None for name in names & STATISTICS.keys()):
        if "NormalizeReward" in names:
            values.add(REWARD)
        elif not _holds_given_statistics(layer, getattr(layer, "update_running_mean", True)):
            values.add(OBSERVATION)
            _inherit_space(layer)
        if values:
            _bypass(layer)
    return values


def _inherit_space(layer: Any) -> None:
    """Gives the wrapper the bounds and type of the raw values, which a policy is compared with when it is loaded."""
    for name in ("observation_space", "single_observation_space"):
        raw = getattr(layer.env, name, None)
        if isinstance(raw, Box) and raw.dtype.kind == "f":
            setattr(layer, name, raw)


def _adapt_transform(layer: Any, transform: Any, value: str) -> None:
    """Keeps a transform that only moves entries about, switches off one that clips them, and refuses any other."""
    if value == OBSERVATION:
        shape = layer.env.observation_space.shape
    else:
        shape = (layer.num_envs,) if hasattr(layer, "rewards") else ()
    try:
        results = np.array([transform(np.full(shape, probe)[()]) for probe in _PROBES], float)
    except Exception:  # the user's function may raise anything
        raise _refusal(layer, value) from None
    entries = results.reshape(len(_PROBES), -1)
    probes = _PROBES[:, None]
    if np.all((entries == probes).all(0) | (entries == entries[0]).all(0)):
        return
    if results.shape[1:] != shape or not np.allclose(entries, np.clip(probes, entries[0], entries[-1])):
        raise _refusal(layer, value)
    _bypass(layer)
    if value == OBSERVATION:
        _inherit_space(layer)


def _differ_in_value(first: Any, second: Any) -> bool:
    numeric = all(isinstance(one, (np.ndarray, Number)) for one in (first, second))
    return numeric and np.shape(first) == np.shape(second) and not np.allclose(first, second, equal_nan=True)


def _guard_steps(layer: Any, value: str) -> None:
    """Refuses the wrapper once it changes the value. Only a step can show what a user's own step() does."""
    inner = layers_of(layer)[1]
    name = "step_wait" if "VecEnvWrapper" in _class_names(layer) else "step"
    inner_step, outer_step = getattr(inner, name), getattr(layer, name)
    place = (OBSERVATION, REWARD).index(value)
    received: list[Any] = []

    def receive(*action: Any) -> Any:
        result = inner_step(*action)
        received.append(copy.copy(result[place]))
        return result

    def step(*action: Any) -> Any:
        received.clear()
        result = outer_step(*action)
        given = result[place]
        # A wrapper that repeats its action or stacks frames combines values, which it can do with raw ones too.
        if len(received) == 1 and _differ_in_value(given, received[0]):
            raise _refusal(layer, value)
        return result

    setattr(inner, name, receive)
    setattr(layer, name, step)


def _adapt_to_raw(layer: Any, value: str) -> None:
    """Prepares a wrapper that was written for normalised values."""
    names = _class_names(layer)
    if f"Vector{value.title()}Wrapper" in names and not names & _REARRANGING:
        _adapt_transform(layer, getattr(layer, f"{value}s"), value)
    elif f"{value.title()}Wrapper" in names and not names & _REARRANGING:
        _adapt_transform(layer, getattr(layer, value), value)
    step = getattr(type(layer), "step_wait" if "VecEnvWrapper" in names else "step", None)
    if step and not step.__module__.startswith(("gymnasium.", "stable_baselines3.", "prl.")):
        _guard_steps(layer, value)


def switch_off(environment: Any, of_members: Iterable[str] = ()) -> set[str]:
    """Returns which of OBSERVATION and REWARD are raw from now on. `of_members` are so in a vector's members."""
    raw = set(of_members)
    for layer in reversed(layers_of(environment)[:-1]):
        own = _switch_off_layer(layer)
        for value in () if own else sorted(raw):
            _adapt_to_raw(layer, value)
        raw |= own
    return raw


def switch_off_in_worker() -> set[str] | ContractError:
    """Runs in a worker process of AsyncVectorEnv or SubprocVecEnv, whose member it changes."""
    try:
        # Those workers can call a function that was sent to them, but pass it nothing. Both name their member `env`.
        return switch_off(sys._getframe(1).f_locals["env"])
    except ContractError as error:
        return error  # raising it would end the worker
