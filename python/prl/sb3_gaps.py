"""Handles the keywords of Stable-Baselines3 that prl lacks. Leaving one out must not change what another means."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from prl.errors import MEASURE_OWN_TRAINER, Error

# Gymnasium's tasks whose episodes end only at their time limit, and that limit.
_EPISODE_STEPS = {"pendulum": 200, "halfcheetah": 1000, "swimmer": 1000, "reacher": 50, "pusher": 100}
# A keyword, and another whose meaning depends on it.
_DEPENDENTS = {
    "n_envs": "n_steps",
    "n_steps": "batch_size",
    "train_freq": "gradient_steps",
    "gradient_steps": "train_freq",
    "tau": "target_update_interval",
    "target_update_interval": "tau",
    "n_timesteps": "exploration_fraction",
    "use_sde": "log_std_init",
    "optimizer_class": "learning_rate",
}
_FACTORY = "in a function that makes the environment, and give --env py:FILE:FUNCTION"
_REMEDIES = {
    "frame_stack": f"apply gymnasium.wrappers.FrameStackObservation {_FACTORY}",
    "env_wrapper": f"apply the wrapper {_FACTORY}",
    "vec_env_wrapper": f"take num_envs and apply the wrapper {_FACTORY}",
    "env_kwargs": "give each as --env-arg KEY=VALUE",
    "monitor_kwargs": "--log-info names the keys of info to report",
    "verbose": "--progress chooses what is printed",
    "stats_window_size": "--record FILE keeps the returns of every round",
    "lstm_hidden_size": "the last width of --hidden is the LSTM's",
}
_OF_NETWORK = re.compile("policy|net_arch|activation_fn|.*features_extractor.*")


def remedy(algorithm: str, key: str) -> str:
    if _OF_NETWORK.fullmatch(str(key)) and algorithm in ("ppo", "a2c", "dqn"):
        return "build the network in PyTorch, and give --network py:FILE:CALLABLE"
    return _REMEDIES.get(key, f"to keep it, {MEASURE_OWN_TRAINER}")


def train_freq_in_steps(train_freq: Any, options: Mapping[str, Any]) -> int | None:
    """The steps of a train_freq in episodes, or None if it is none or their length varies."""
    match train_freq:
        case [int(episodes), unit] if getattr(unit, "value", unit) == "episode":
            task = re.fullmatch(r"(?:gym:)?(\w+)-v\d", str(options.get("env", "Pendulum-v1")).lower())
            if task and task[1] in _EPISODE_STEPS and not options.keys() & {"max_episode_steps", "env_arg"}:
                return episodes * _EPISODE_STEPS[task[1]]
    return None


def _stored_settings(checkpoint: str) -> dict[str, Any]:
    """The settings in the header of a checkpoint (runner/io/checkpoint_file.hpp). The program reports a bad file."""
    try:
        with open(checkpoint, "rb") as file:
            header_bytes = int(file.readline(100).split()[1])
            return dict(json.loads(file.read(header_bytes))["settings"])
    except (OSError, ValueError, LookupError, TypeError, OverflowError, MemoryError):
        return {}


def left_out_earlier(algorithm: str, settings: Mapping[str, Any], options: Mapping[str, Any]) -> list[str]:
    """The keywords that are now converted or refused, but that a resumed run's release left out with a warning."""
    if "resume" not in options or "learner_from" in options:
        return []
    stored = _stored_settings(options["resume"])
    if not stored:
        return []
    keys = []
    if "episode" in str(settings.get("train_freq")).lower() and "train_freq" not in options:
        steps = train_freq_in_steps(settings["train_freq"], options)
        if steps is None or stored.get("/steps_per_round") != steps * stored.get("/environments", 1):
            keys.append("train_freq")
    optimiser = str(settings.get("optimizer_class"))
    if algorithm == "a2c" and re.search(r"\bAdam\b", optimiser):
        if stored.get("/hyperparameters/optimiser") != "adam":
            keys.append("optimizer_class")
    elif settings.get("optimizer_class") is not None and not re.search("(?i)adam|rmsprop", optimiser):
        keys.append("optimizer_class")
    return keys


def check_left_out(key: str, settings: Mapping[str, Any]) -> None:
    """Raises Error if another of the settings would mean something else without `key`."""
    dependent = _DEPENDENTS.get(key, "")
    way_on = f"give --{key.replace('_', '-')} a plain value"
    if key == "train_freq":
        # Even the default of gradient_steps counts for each train_freq. Only -1 is one update a step with any.
        if str(settings.get(dependent)) == "-1":
            return
        way_on = "give --train-freq the number of steps between updates, such as an episode's usual length"
    elif settings.get(dependent) is None:
        return
    elif key == "optimizer_class":
        # These optimisers divide by the gradient's size as prl's do, so their learning rates have the same scale.
        if re.search("(?i)adam|rmsprop", str(settings[key])):
            return
        way_on = "remove it and give a learning rate for Adam"
    raise Error(
        f"{key} {settings[key]!r:.60} cannot be expressed, and {dependent} would mean something else without it: "
        f"{way_on}, or {MEASURE_OWN_TRAINER}"
    )
