"""What all readers of a study's file share: names and their misspellings, and the values of options."""

from __future__ import annotations

import difflib
import hashlib
import json
from collections.abc import Iterable, Mapping
from typing import Any

from prl.modes import option_value
from prl.study.planning.configuration import LENGTHS, REPEATED, REPEATED_OPTIONS, whole_number

Table = Mapping[str, Any]
_SYNONYMS = dict.fromkeys(("seeds", "n_seeds", "num_seeds", "runs", "repeats", "launches"), "replicates")
_SYNONYMS |= dict.fromkeys(("place", "position"), "order")


def runs_digest(study: Table) -> str:
    """A digest that changes with any edit of what the study runs."""
    text = json.dumps([study.get(key) for key in ("options", "groups", "profiles")], sort_keys=True, default=str)
    return hashlib.sha256(text.encode()).hexdigest()[:10]


def left_out_of(study: Table) -> tuple[str, ...]:
    """The study's sentences on what it leaves out, or none if they were written for other runs and may be false."""
    if "left_out_for" in study and study["left_out_for"] != runs_digest(study):
        return ()
    return tuple(study.get("left_out", ()))


def listed(value: Any) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else tuple(value)


def nearest_name(name: str, known: Iterable[str], likeness: float = 0.6) -> str:
    """The known name that is most like `name`, or '' if none reaches `likeness`."""
    choices = list(known)
    if _SYNONYMS.get(name) in choices:
        return _SYNONYMS[name]
    return next(iter(difflib.get_close_matches(name.lower(), choices, n=1, cutoff=likeness)), "")


def check_names(place: str, what: str, names: Iterable[str], known: Iterable[str]) -> None:
    """Raises ValueError for an unknown name, with the nearest known one or else all of them."""
    choices = sorted(set(known))
    for name in names:
        if name in choices:
            continue
        message = f"{place}: the {what} '{name}' is unknown".removeprefix(": ")
        if nearest := nearest_name(name, choices):
            message += f"; the nearest is '{nearest}'"
        elif choices:
            message += f"; give one of {', '.join(choices)}"
        raise ValueError(message)


def check_one_line(argument: str, option: str = REPEATED) -> None:
    """Rejects a line break in an env-arg or network-arg, since a configuration stores one such argument per line."""
    if len(argument.splitlines()) > 1:
        raise ValueError(
            f"the {option} {argument!r} has a line break, which a study cannot pass on: "
            r"write the value as a Python literal on one line, like note='a\nb'"
        )


def option_text(key: str, value: Any) -> str:
    """An option's value as on a command line, in the spelling that records use."""
    if key in REPEATED_OPTIONS and isinstance(value, dict):
        value = [f"{name}={argument!r}" for name, argument in value.items()]
    if isinstance(value, dict):
        raise ValueError(f"the option '{key}' cannot be a table; a cell holds its options directly")
    if isinstance(value, list):
        separator = "\n" if key in REPEATED_OPTIONS else ","
        return separator.join(map(str, value))
    text = str(value).lower() if isinstance(value, bool) else str(value)
    if key in (*LENGTHS, "seed") and "{" not in text:
        number = whole_number(text)
        if number is None or (number == 0 and key != "seed"):
            raise ValueError(f"the option '{key}' cannot be {value!r}: give a whole number, like 100000 or \"100k\"")
        return str(number)
    if key == "schedule":
        return option_value(text)  # a study file in a results folder may have the word of its records
    return text
