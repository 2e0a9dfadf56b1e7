"""Spells the keyword arguments of an environment or a network for prl's command line."""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
from collections.abc import Mapping
from typing import Any

from prl.errors import Error

LONGEST_ARGUMENT = 100_000  # Linux takes 128 KiB


def _literal(value: Any) -> str | None:
    """A text that the workers read back as this value, types included, or None if there is none."""
    from prl.env_host.loading import parse_value  # imports Gymnasium

    for spell in (json.dumps, repr):
        with contextlib.suppress(TypeError, ValueError):
            if len(text := spell(value)) <= LONGEST_ARGUMENT and repr(parse_value(text)) == repr(value):
                return text
    return None


def _label(value: Any) -> str:
    """A label for a pickled value. It is the same in every process, so runs can resume, and fits a command line."""
    try:
        text = json.dumps(value, default=lambda odd: odd.tolist() if hasattr(odd, "tolist") else str(odd))
    except (TypeError, ValueError):
        text = json.dumps(str(value))
    text = re.sub(r" at 0x[0-9a-f]+", "", text)
    return text if len(text) <= LONGEST_ARGUMENT else f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def spelled(option: str, given: Any) -> tuple[list[str], dict[str, Any]]:
    """KEY=VALUE for each argument, and the values without a literal. Those must be pickled; their text is a label."""
    if given is None:
        return [], {}
    if isinstance(given, str):
        return [given], {}
    if not isinstance(given, Mapping):
        return list(map(str, given)), {}
    if odd := [key for key in given if not isinstance(key, str) or not re.fullmatch(r"[^=\s]+", key)]:
        raise Error(f"{option} has the key {odd[0]!r}: give the name of a keyword argument")
    texts = {key: _literal(value) for key, value in given.items()}
    objects = {key: given[key] for key, text in texts.items() if text is None}
    return [f"{key}={text or _label(given[key])}" for key, text in texts.items()], objects
