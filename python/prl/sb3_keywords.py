"""Reads sb3_keywords.toml, and turns the Python values of Stable-Baselines3's keywords into options of `prl train`."""

from __future__ import annotations

import contextlib
import math
import numbers
import re
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from prl.errors import MEASURE_OWN_TRAINER, Error

_NUMBER = r"[-+]?(\d[\d_]*\.?\d*|\.\d+)([eE][-+]?\d+)?"
_GROUPS = ("policy_kwargs", "normalize")
# Gymnasium's tasks whose episodes end only at their time limit, and that limit.
_EPISODE_STEPS = {"pendulum": 200, "halfcheetah": 1000, "swimmer": 1000, "reacher": 50, "pusher": 100}
_OF_NETWORK = re.compile("policy|net_arch|activation_fn|.*features_extractor.*")
_REMEDIES = {
    "train_freq": "these episodes have no fixed length, so give --train-freq the number of steps between updates",
    "target_kl": "give --target-kl None and limit the updates with --epochs",
    "learning_rate": "give a number, or a schedule that falls linearly to 0",
    "clip_range": "give a number, or a schedule that falls linearly to 0",
    "vec_env_wrapper": "remove it and apply it in a py: factory that takes num_envs",
}


@dataclass(frozen=True)
class Keyword:
    """A row of sb3_keywords.toml, which explains the columns."""

    name: str
    of: str = "ppo a2c trpo dqn sac"
    same: str = ""
    sets: str = ""
    only: list[str] | None = None
    ignored: bool = False
    means: dict[str, str] = field(default_factory=dict)
    schedule: str = ""
    part: str = "model"


KEYWORDS = [Keyword(**row) for row in tomllib.loads(Path(__file__).with_suffix(".toml").read_text())["keywords"]]
ALGORITHMS = Keyword.of.split()


def keywords_of(algorithm: str) -> dict[str, Keyword]:
    return {keyword.name: keyword for keyword in KEYWORDS if algorithm in keyword.of.split()}


def _flat(settings: Mapping[Any, Any]) -> Iterator[tuple[str, Any]]:
    for key, value in settings.items():
        if key == "normalize" and isinstance(value, bool):
            yield from {"norm_obs": value, "norm_reward": value}.items()
        elif key == "normalize" and isinstance(value, Mapping):
            # The zoo writes the model's discount in here, which is the one that prl normalises with.
            own = {"gamma": settings.get("gamma", 0.99), "epsilon": 1e-8}
            for name, one in {"norm_obs": True, "norm_reward": True, **value}.items():
                if name not in own or (one != own[name] and (name != "gamma" or "gamma" not in settings)):
                    yield f"normalize.{name}" if name in own else name, one
        elif key in _GROUPS and isinstance(value, Mapping):
            yield from value.items()
        else:
            yield key, value


def _widths(layers: Any) -> str | None:
    if not isinstance(layers, list | tuple) or not all(isinstance(width, numbers.Integral) for width in layers):
        return None
    return ",".join(map(str, layers)) or "none"


def _layers(net_arch: Any) -> dict[str, str] | None:
    common: list[Any] = []
    # Before version 1.8 the dictionary stood in a list, behind the layers that policy and value share.
    if isinstance(net_arch, list | tuple) and net_arch and isinstance(net_arch[-1], Mapping):
        *common, net_arch = net_arch
    if not isinstance(net_arch, Mapping):
        net_arch = {"pi": net_arch, "vf": net_arch}
    shared = _widths(common)
    policy = _widths(net_arch.get("pi", []))
    value = _widths(net_arch.get("vf", net_arch.get("qf", [])))
    if shared is None or policy is None or value is None:
        return None
    if common:
        return {"trunk": "shared", "hidden": shared, "policy_hidden": policy, "value_hidden": value}
    if "none" in (policy, value):
        return None
    return {"hidden": policy} if policy == value else {"hidden": "none", "policy_hidden": policy, "value_hidden": value}


def _text(key: str, value: Any) -> str | None:
    """The option's value, or None if it has none that means the same."""
    if key == "train_freq" and isinstance(value, list | tuple) and list(value[1:]) == ["step"]:
        value = value[0]
    if isinstance(value, list | tuple | Mapping):
        return None if value else "{}"
    text = str(getattr(value, "__name__", value))
    if key in ("policy", "tensorboard_log"):
        return text if key != "policy" or re.fullmatch(r"\w+Policy", text) else None
    text = text.lower()
    if key.endswith("_class"):
        return text.rpartition(".")[2]
    if key == "activation_fn":
        return name if (name := text.rpartition(".")[2]) in ("relu", "tanh") else None
    if re.fullmatch(_NUMBER, text):
        with contextlib.suppress(ValueError):
            return str(int(float(text))) if float(text).is_integer() else str(float(text))
    return text if re.fullmatch(f"true|false|cpu|cuda(:[0-9]+)?|auto(_{_NUMBER})?", text) else None


def _schedule(value: Any) -> tuple[Any, bool | None]:
    """A schedule's first value, and True if it falls linearly to 0, False if it is constant, or else None."""
    if isinstance(value, str) and value.startswith("lin_"):
        return value.removeprefix("lin_"), True
    if not callable(value):
        return value, False
    first, remaining = float(value(1.0)), [step / 16 for step in range(16)]
    if all(value(left) == first for left in remaining):
        return first, False
    return first, all(math.isclose(value(left), first * left, rel_tol=1e-6) for left in remaining) or None


def _options(keyword: Keyword, value: Any) -> dict[str, str] | None:
    """The options for one keyword, or None if prl cannot follow its value."""
    if keyword.ignored or (keyword.name == "tensorboard_log" and not value):
        return {}
    if keyword.name == "net_arch":
        return _layers(value)
    value, annealed = _schedule(value) if keyword.schedule else (value, False)
    text = _text(keyword.name, value)
    if keyword.only is not None:
        return {} if text in keyword.only else None
    if text in (None, "{}") or annealed is None:
        return None
    name = "total_target_entropy" if keyword.name == "target_entropy" else keyword.same or keyword.name
    return {name: str(text)} | ({keyword.schedule: "true"} if annealed else {})


def _train_freq_in_steps(train_freq: Any, options: Mapping[str, Any]) -> int | None:
    """The steps of a train_freq in episodes, or None if it is none or their length varies."""
    match train_freq:
        case [int(episodes), unit] if getattr(unit, "value", unit) == "episode":
            task = re.fullmatch(r"(?:gym:)?(\w+)-v\d", str(options.get("env", "Pendulum-v1")).lower())
            if task and task[1] in _EPISODE_STEPS and not options.keys() & {"max_episode_steps", "env_arg"}:
                return episodes * _EPISODE_STEPS[task[1]]
    return None


def _take_optimiser(algorithm: str, flat: dict[str, Any], beside: Mapping[str, Any]) -> dict[str, str]:
    """Takes those keywords of the optimiser out of `flat` that prl's own options express."""
    optimiser = _text("optimizer_class", flat.get("optimizer_class"))
    arguments = flat.get("optimizer_kwargs")
    only_epsilon = isinstance(arguments, Mapping) and list(arguments) == ["eps"]
    if algorithm == "a2c" and optimiser == "rmsproptflike" and only_epsilon:
        if "rmsprop_epsilon" not in beside:
            raise Error(
                "RMSpropTFLike starts its mean square at 1, and prl's RMSProp at 0: to train with the latter, give "
                f"--rmsprop-epsilon {flat['optimizer_kwargs']['eps']}"
            )
        del flat["optimizer_class"], flat["optimizer_kwargs"]
    elif algorithm == "a2c" and optimiser == "adam":
        del flat["optimizer_class"]
        flat["use_rms_prop"] = False
    elif algorithm in ("ppo", "dqn") and only_epsilon:
        return {"adam_epsilon": str(flat.pop("optimizer_kwargs")["eps"])}
    return {}


def _move_layers_to_heads(options: dict[str, str]) -> None:
    """net_arch describes the layers behind an LSTM or a CNN, whereas --hidden describes those before or within it."""
    layers = options.pop("hidden", "64,64")
    options.setdefault("policy_hidden", layers)
    options.setdefault("value_hidden", layers)


def _refusal(algorithm: str, key: str, value: Any, keyword: Keyword | None) -> Error:
    remedy = _REMEDIES.get(key, "remove it")
    if _OF_NETWORK.fullmatch(key) and algorithm in ("ppo", "a2c", "dqn"):
        remedy = "build the network in PyTorch and give --network py:FILE:CALLABLE"
    elif keyword is not None and keyword.only and not key.endswith(("_class", "_kwargs")):
        remedy = f"remove it or give --{key.replace('_', '-')} {keyword.only[0]}"
    shown = getattr(value, "__name__", value)
    return Error(f"prl's {algorithm} cannot train with {key} {shown!s:.60}: {remedy}, or {MEASURE_OWN_TRAINER}")


def translated(
    algorithm: str, settings: Mapping[Any, Any], beside: Mapping[str, Any] | None = None, has_cnn: bool = False
) -> dict[str, str]:
    """Options by their names with underscores. Raises Error for a keyword that prl cannot follow.

    `beside` has the run's other options by such names, which override the settings.
    """
    beside = beside or {}
    known = keywords_of(algorithm)
    flat = {str(key): value for key, value in _flat(settings) if value is not None}
    options = _take_optimiser(algorithm, flat, beside)
    if steps := _train_freq_in_steps(flat.get("train_freq"), beside):
        flat["train_freq"] = steps
    policy = str(beside.get("policy", flat.get("policy")))
    has_lstm = re.search("(?i)lstm|recurrent", f"{policy} {beside.get('algorithm')} {beside.get('recurrent')}")
    lstm_width = flat.pop("lstm_hidden_size", None) if has_lstm else None
    if lstm_width is not None and flat.get("net_arch") in ([], {"pi": [], "vf": []}):
        del flat["net_arch"]
        options["hidden"] = "none"
    for key, value in flat.items():
        keyword = known.get(key)
        made = _options(keyword, value) if keyword else None
        is_overridden = keyword is not None and (keyword.same or key) in beside
        if made is not None:
            options |= made
        elif not is_overridden and not ("network" in beside and _OF_NETWORK.fullmatch(key)):
            raise _refusal(algorithm, key, value, keyword)
    if lstm_width is not None:
        _move_layers_to_heads(options)
        options["hidden"] = str(lstm_width)  # prl's LSTM is as wide as the last hidden layer
    elif (has_cnn or policy.startswith("Cnn")) and "hidden" in options and "policy_hidden" not in options:
        _move_layers_to_heads(options)
    return options
