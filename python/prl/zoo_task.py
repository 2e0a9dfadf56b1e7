"""The keys of an RL Zoo entry that describe the task, as arguments of prl's environment."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from prl.errors import Error
from prl.keyword_arguments import spelled

TASK_KEYS = ("env_kwargs", "env_wrapper", "frame_stack")
_ATARI_WRAPPER = "stable_baselines3.common.atari_wrappers.AtariWrapper"
_ATARI_STACK = 4


def is_atari(environment: str) -> bool:
    return bool(re.search(r"(^|:)ale(/|_py:)|(noframeskip|deterministic)-v\d", environment.lower()))


def saved_environment(arguments: Mapping[str, Any]) -> str:
    """prl's name of the environment in a saved agent's args.yml."""
    name = arguments.get("env")
    if not name or not isinstance(name, str):
        raise Error("it names no environment, and no args.yml beside it does: give --env")
    if name.startswith("ALE/"):
        return name
    packages = arguments.get("gym_packages") or (["ale_py"] if is_atari(name) else [])
    if not isinstance(packages, list) or len(packages) > 1:
        raise Error(f"args.yml has the gym_packages {packages}: give --env gym:PACKAGE:{name} with the one that has it")
    return ":".join(["gym", *map(str, packages), name])


def _of_own_atari(entry: Mapping[str, Any], environment: str) -> dict[str, Any]:
    """For ALE/ names, prl does the work of AtariWrapper and of the frame stack itself."""
    arguments: dict[str, Any] = {}
    if entry.get("frame_stack") not in (None, _ATARI_STACK):
        arguments["stack_num"] = entry["frame_stack"]
    wrappers = entry.get("env_wrapper")
    if wrappers in (_ATARI_WRAPPER, [_ATARI_WRAPPER], [{_ATARI_WRAPPER: {"terminal_on_life_loss": True}}]):
        arguments["terminal_on_life_loss"] = True
    elif wrappers not in (None, [{_ATARI_WRAPPER: {"terminal_on_life_loss": False}}]):
        raise Error(f"prl's own Atari games take no env_wrapper but AtariWrapper: give --env gym:ale_py:{environment}")
    return arguments


def _is_plain_text(value: Any) -> bool:
    from prl.env_host.loading import parse_value  # imports Gymnasium

    return isinstance(value, str) and value == value.strip() and parse_value(value) == value


def environment_arguments(entry: Mapping[str, Any], environment: str) -> dict[str, str]:
    """The text of each --env-arg, by its key. Raises Error."""
    keywords = entry.get("env_kwargs") or {}
    if not isinstance(keywords, Mapping):
        raise Error(f"env_kwargs is {keywords!r:.60}: write it like {{size: 8}}")
    if environment.upper().startswith("ALE/"):
        wrappers = _of_own_atari(entry, environment)
    else:
        # env_host/wrappers.py takes these.
        wrappers = {f"prl.{key}": entry[key] for key in ("env_wrapper", "frame_stack") if entry.get(key) is not None}
    values = {**keywords, **wrappers}
    texts, objects = spelled("env_kwargs", values)
    if objects:
        raise Error(f"{min(objects)} is no plain value: put it in quotes, or set it in a py: factory")
    arguments = dict(text.split("=", 1) for text in texts)
    # Without quotes, as a user types them when resuming.
    return arguments | {key: value for key, value in values.items() if _is_plain_text(value)}
