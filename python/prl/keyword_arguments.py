"""Spells the keyword arguments of an environment or a network for prl's command line."""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

from prl.errors import Error

LONGEST_ARGUMENT = 100_000  # Linux takes 128 KiB
_GAP = "\0a large array\0"  # stands for one in a JSON text


def _literal(value: Any) -> str | None:
    """A text that the workers read back as this value, types included, or None if there is none."""
    from prl.env_host.loading import parse_value  # imports Gymnasium

    for spell in (json.dumps, repr):
        with contextlib.suppress(TypeError, ValueError):
            if len(text := spell(value)) <= LONGEST_ARGUMENT and repr(parse_value(text)) == repr(value):
                return text
    return None


def _plain(value: Any) -> Any:
    return value.tolist() if hasattr(value, "tolist") else str(value)


def _is_large_array(value: Any) -> bool:
    is_array = type(value).__module__ == "numpy" and type(value).__name__ in ("ndarray", "memmap")
    return is_array and value.dtype.kind in "biufmMV" and not value.dtype.hasobject and value.size > LONGEST_ARGUMENT


def _json_pieces(array: Any) -> Iterator[str]:
    """The JSON text of an array in pieces, since the whole text and its lists take ten times the array's memory."""
    if array.size <= LONGEST_ARGUMENT:
        yield json.dumps(array.tolist(), default=_plain)
        return
    rows = LONGEST_ARGUMENT // array[0].size
    for first in range(0, len(array), max(rows, 1)):
        yield ", " if first else "["
        if rows:
            yield json.dumps(array[first : first + rows].tolist(), default=_plain)[1:-1]
        else:
            yield from _json_pieces(array[first])
    yield "]"


def _label(value: Any) -> str:
    """A label for a pickled value. It is the same in every process, so runs can resume, and fits a command line."""
    arrays = []

    def plain_or_gap(odd: Any) -> Any:
        if not _is_large_array(odd):
            return _plain(odd)
        arrays.append(odd)
        return _GAP

    try:
        text = json.dumps(value, default=plain_or_gap)
    except TypeError, ValueError:
        text, arrays = json.dumps(str(value)), []
    text = re.sub(r" at 0x[0-9a-f]+", "", text)
    if len(text) <= LONGEST_ARGUMENT and not arrays:
        return text
    digest = hashlib.sha256()
    for array in arrays:
        before, _, text = text.partition(json.dumps(_GAP))
        digest.update(before.encode())
        for piece in _json_pieces(array):
            digest.update(piece.encode())
    digest.update(text.encode())
    return f"sha256:{digest.hexdigest()}"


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
