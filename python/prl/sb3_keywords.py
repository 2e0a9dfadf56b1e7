"""Reads sb3_keywords.toml, and turns the Python values of Stable-Baselines3's keywords into options of `prl train`."""

from __future__ import annotations

import contextlib
import json
import math
import numbers
import re
import sys
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from prl.sb3_gaps import check_left_out, left_out_earlier, remedy, train_freq_in_steps

_NUMBER = r"[-+]?(\d[\d_]*\.?\d*|\.\d+)([eE][-+]?\d+)?"
_LEFT_OUT = "cannot be expressed, and is left out"
_GROUPS = ("policy_kwargs", "normalize")


@dataclass(frozen=True)
class Keyword:
    """A row of sb3_keywords.toml, which explains the columns."""

    name: str
    of: str = "ppo a2c trpo dqn sac"
    same: str = ""
    sets: str = ""
    only: list[str] | None = None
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


def _options(keyword: Keyword, value: Any) -> tuple[dict[str, str], str]:
    """The options for one keyword, and a phrase on what is lost in translation, or ''."""
    if keyword.name == "net_arch":
        return (layers, "") if (layers := _layers(value)) else ({}, _LEFT_OUT)
    value, annealed = _schedule(value) if keyword.schedule else (value, False)
    text = _text(keyword.name, value)
    # The program warns of target_kl itself, and says what its absence means for the epochs.
    if keyword.only is not None and keyword.name != "target_kl":
        return {}, "" if text in keyword.only else _LEFT_OUT
    if text in (None, "{}"):
        return {}, _LEFT_OUT
    name = "total_target_entropy" if keyword.name == "target_entropy" else keyword.same or keyword.name
    options = {name: str(text)} | ({keyword.schedule: "true"} if annealed else {})
    return options, "is neither constant nor linear to 0, and stays at its first value" if annealed is None else ""


def announced(warnings: list[str]) -> dict[str, str]:
    """Prints the warnings, and returns the environment variable from which the program copies them into its record."""
    for warning in warnings:
        print(f"prl: warning: {warning}", file=sys.stderr)
    return {"PRL_EARLIER_WARNINGS": json.dumps(warnings)}


def translated(
    algorithm: str, settings: Mapping[Any, Any], beside: Mapping[str, Any] | None = None
) -> tuple[dict[str, str], list[str]]:
    """Options by their names with underscores, and a warning for each keyword that they do not carry over exactly.

    `beside` has the run's other options by such names, which override the settings. Raises Error.
    """
    beside = beside or {}
    known, flat = keywords_of(algorithm), dict(_flat(settings))
    options: dict[str, str] = {}
    warnings = []
    for key in left_out_earlier(algorithm, flat, beside):
        del flat[key]
        warnings.append(
            f"{key} is left out: the resumed run keeps its stored settings, although a new run would differ"
        )
    arguments = flat.get("optimizer_kwargs")
    like_tensorflow = "RMSpropTFLike" in str(flat.get("optimizer_class")) and algorithm == "a2c"
    if like_tensorflow and isinstance(arguments, Mapping) and list(arguments) == ["eps"]:
        del flat["optimizer_class"], flat["optimizer_kwargs"]
        options["rmsprop_epsilon"] = _text("eps", arguments["eps"]) or ""
        warnings.append("optimizer_class RMSpropTFLike: prl's mean square starts at 0, not at 1")
    if algorithm == "a2c" and re.search(r"\bAdam\b", str(flat.get("optimizer_class"))):
        del flat["optimizer_class"]
        flat["use_rms_prop"] = False
    if steps := train_freq_in_steps(flat.get("train_freq"), beside):
        flat["train_freq"] = steps
    for key, value in flat.items():
        if value is None:
            continue
        made, lost = _options(known[key], value) if key in known else ({}, _LEFT_OUT)
        options |= made
        is_open = key in known and known[key].only is None and (known[key].same or key) not in beside
        if lost == _LEFT_OUT and (is_open or key == "optimizer_class"):
            check_left_out(key, {**flat, **beside})
        if lost:
            shown = f" {value!r:.60}" if isinstance(value, str | int | float) else ""
            warnings.append(f"{key}{shown} {lost}: {remedy(algorithm, key)}")
    return options, warnings
