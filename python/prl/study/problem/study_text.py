"""Writes a study as TOML that a person can read and edit."""

from __future__ import annotations

import json
import re
import textwrap
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from prl.options import name_of
from prl.study.planning.configuration import REPEATED_OPTIONS
from prl.study.planning.study_file import runs_digest

Options = dict[str, Any]


@dataclass(frozen=True)
class Group:
    name: str
    comment: str
    keys: dict[str, Any]
    cells: dict[str, Options]


def options_of(words: Sequence[str]) -> Options:
    """A command line of `prl train` as a study's options. Raises ValueError."""
    options: Options = {}
    left = list(words)
    while left:
        word = left.pop(0)
        if not word.startswith("--"):
            raise ValueError(f"'{word}' follows no option; a study's file is given by --study")
        key = name_of(word).removeprefix("--")
        if "=" in word:
            value = word.partition("=")[2]
        elif left and not left[0].startswith("--"):
            value = left.pop(0)
        else:
            value = "true"
        options[key] = [*options.get(key, []), value] if key in REPEATED_OPTIONS else value
    return options


def words_of(options: Options) -> list[str]:
    words = []
    for key, value in options.items():
        for element in value if isinstance(value, list) else [value]:
            words += [f"--{key}", str(element)]
    return words


def _value(value: Any) -> str:
    if isinstance(value, dict):
        return f"{{ {', '.join(_assignments(value))} }}" if value else "{}"
    if isinstance(value, list):
        return f"[{', '.join(map(_value, value))}]"
    if isinstance(value, str) and re.fullmatch(r"0|[1-9][0-9]{0,17}", value):
        return value
    return json.dumps(value, ensure_ascii=False)


def _assignments(table: Mapping[str, Any]) -> list[str]:
    lines = []
    for key, value in table.items():
        is_bare = re.fullmatch(r"[\w-]+", key, re.ASCII)
        lines.append(f"{key if is_bare else json.dumps(key)} = {_value(value)}")
    return lines


def study_text(keys: Mapping[str, Any], left_out: Sequence[str], groups: Sequence[Group]) -> str:
    head = _assignments(keys)
    lines = []
    for group in groups:
        lines += ["", *textwrap.wrap(group.comment, 118, initial_indent="# ", subsequent_indent="# ")]
        lines += [f"[groups.{group.name}]", *_assignments(group.keys)]
        lines += [f"[groups.{group.name}.cells]", *_assignments(group.cells)]
    if left_out:
        digest = runs_digest(tomllib.loads("\n".join(head + lines)))
        head += ["", "# The page repeats these sentences until you edit the options or groups."]
        head += [f'left_out_for = "{digest}"', "left_out = ["]
        head += [f"  {_value(sentence)}," for sentence in left_out]
        head.append("]")
    return "\n".join(head + lines) + "\n"
