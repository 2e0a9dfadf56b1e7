"""The form of a study's file: its keys, their types, and the values of options. docs/writing-a-study.md describes it.

Every check raises ValueError, which names the key.
"""

from __future__ import annotations

import difflib
import hashlib
import json
import math
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from prl.study.planning.configuration import LENGTHS, REPEATED, REPEATED_OPTIONS, SHOWN, STOPWATCH, whole_number
from prl.study.planning.profile import profile_names
from prl.study.running.progress import warn

Table = Mapping[str, Any]
_PROFILES = profile_names()
_SCHEDULES = {"sync": "lock-step", "async": "free-running"}


@dataclass(frozen=True)
class _Kind:
    description: str
    accepts: Callable[[Any], bool]


def _list_of(kind: _Kind, description: str) -> _Kind:
    return _Kind(description, lambda value: isinstance(value, list) and all(map(kind.accepts, value)))


def _either(first: _Kind, second: _Kind) -> _Kind:
    description = f"{first.description}, or {second.description}"
    return _Kind(description, lambda value: first.accepts(value) or second.accepts(value))


_TEXT = _Kind("text in quotes", lambda value: isinstance(value, str))
_FLAG = _Kind("true or false", lambda value: isinstance(value, bool))
_TABLE = _Kind("a table", lambda value: isinstance(value, dict))
_NUMBER = _Kind("a number", lambda value: type(value) in (int, float) and math.isfinite(value))
_SECONDS = _Kind("a number of seconds", lambda value: _NUMBER.accepts(value) and value >= 0)
_COUNT = _Kind("a whole number from 0", lambda value: type(value) is int and value >= 0)
_POSITIVE = _Kind("a whole number from 1", lambda value: type(value) is int and value >= 1)
_TEXTS = _list_of(_TEXT, "a list of texts")
_NAMES = _either(_TEXT, _TEXTS)
_TABLES = _list_of(_TABLE, "a list of tables, as under headings with two brackets")

COMMAND_KEYS = {
    "command": _NAMES,
    "run_seconds": _Kind("a number of seconds above 0", lambda value: _NUMBER.accepts(value) and value > 0),
    **dict.fromkeys(("directory", "return_tag", "returns", "steps_tag", "pattern"), _TEXT),
    **dict.fromkeys(("seconds_tag", "log_file"), _TEXT),
    "steps_factor": _either(_NUMBER, _TEXT),
}
# Keys of a group that a configuration ('cell') may override. Its other keys are command-line options.
CELL_KEYS = {
    "seconds": _SECONDS,
    "replicates": _either(_COUNT, _Kind("the name of an amount", _TEXT.accepts)),
    "program": _TEXTS,
    "hosts": _either(_POSITIVE, _Kind('"all"', lambda value: value == "all")),
    "worker_counts": _list_of(_POSITIVE, "a list of whole numbers from 1"),
    **dict.fromkeys(("most_workers", "workers_divide"), _POSITIVE),
    "copies": _either(_POSITIVE, _Kind('"{workers}"', lambda value: value == "{workers}")),
    # The key near_cores has no effect, and is accepted for released study files.
    **dict.fromkeys(("near_cores", "only_with_gpu"), _FLAG),
    **dict.fromkeys(("when_oversubscribed", "headline_replicates", "tuning_seeds", "first_seed"), _COUNT),
    **dict.fromkeys(("omit_in", "sources", "shows"), _NAMES),
    **dict.fromkeys(("record_kind", "unavailable", "warm"), _TEXT),
}
_GROUP_KEYS = {
    **CELL_KEYS,
    **COMMAND_KEYS,
    **dict.fromkeys(("title", "prefix", "kind", "scaling", "baseline", "modes"), _TEXT),
    "turn_rounds": _POSITIVE,
    "blocking_share": _Kind("a number from 0 to 1", lambda value: _NUMBER.accepts(value) and 0 <= value <= 1),
    **dict.fromkeys(("options", "cells"), _TABLE),
    **dict.fromkeys(("timed", "shared_launch", "control", "serves_claims"), _FLAG),
    "needs_cores": _COUNT,
    "target_return": _NUMBER,
    "budget": _SECONDS,
    "questions": _TABLES,
}
_STUDY_KEYS = {
    **dict.fromkeys(("title", "question", "amounts", "directory", "left_out_for", "derived"), _TEXT),
    **dict.fromkeys(("order", "target_return"), _NUMBER),
    **dict.fromkeys(("options", "groups", "profiles", "page", "parameters", "claim"), _TABLE),
    **dict.fromkeys(("tables", "left_out", "uses"), _TEXTS),
    **dict.fromkeys(("headline", "standard", "profile_seeds", "default_options", "pendulum_optimum"), _FLAG),
    "hosts": CELL_KEYS["hosts"],
    "on_request_in": _NAMES,
    "experiment": _TABLES,
    "table": _TABLES,
    "figure": _TABLES,
    "comparison": _either(_TABLES, _TABLE),  # load_comparisons rejects a single table with a clearer message
}
# A question tells a group when to stop repeating its timings. With `fastest`, only the fastest configuration continues.
# With `threshold`, the runs stop once the speedup's interval excludes that value.
_QUESTION_KEYS = {"each": _NAMES, "fastest": _NAMES, "against": _TEXT, "threshold": _NUMBER}
_EXPERIMENT_KEYS = {
    **dict.fromkeys(("id", "quantity", "line", "setting", "decides", "summary", "controls"), _TEXT),
    "depends_on_machine": _FLAG,
    "parameters": _TABLE,
    "row": _TABLES,
}
_ROW_KEYS = {
    **dict.fromkeys(("label", "cell"), _TEXT),
    "document": _list_of(_either(_TEXT, _NUMBER), "a list"),
    "baseline": _FLAG,
    "regimes": _TEXTS,
}
_PAGE_KEYS = {
    **dict.fromkeys(("figure", "table", "template"), _TEXT),
    **dict.fromkeys(("findings", "shows", "method", "omits", "also_open"), _TEXTS),
    "fold": _TABLES,
}
_FOLD_KEYS = {"title": _TEXT, "text": _TEXT, "criteria": _TEXTS, "shows": _TEXTS}
_ITEMS = _list_of(_either(_TABLE, _TEXT), "a list of tables and names")
_TABLE_KEYS = {
    **dict.fromkeys(("id", "file", "title", "experiment", "prefix", "cell", "oversubscribed"), _TEXT),
    **dict.fromkeys(("needs", "subjects"), _NAMES),
    "target": _either(_NUMBER, _Kind("the name of a parameter", _TEXT.accepts)),
    "rows": _either(_ITEMS, _either(_TEXT, _TABLE)),
    "columns": _ITEMS,
    "for_each": _TABLES,
}
_DRAWN_KEYS = {"id": _TEXT, "function": _TEXT, "arguments": _TABLE}
_COLUMN_SOURCES = ("text", "comparison", "quantity", "function")
_COLUMN_VALUES = {
    "shows": ("value", "n", "bound", "runs", "oversubscribed"),
    "format": ("number", "whole", "percent", "size", "seeds"),
    "interval": ("column", "inline", "joined"),
}
_COLUMN_KEYS = {
    **dict.fromkeys(
        (*_COLUMN_SOURCES, *_COLUMN_VALUES, "heading", "estimator", "cell", "baseline", "otherwise"), _TEXT
    ),
    "arguments": _TABLE,
    "digits": _Kind("a whole number from 1 to 15", lambda value: _POSITIVE.accepts(value) and value <= 15),
    "scale": _Kind("a number above 0", lambda value: _NUMBER.accepts(value) and value > 0),
    "numeric": _FLAG,
}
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


def _check_table(place: str, table: Any, kinds: Mapping[str, _Kind], required: Iterable[str] = ()) -> None:
    if not isinstance(table, dict):
        raise ValueError(f"{place} cannot be {table!r}: give a table")
    check_names(place, "key", table, kinds)
    for key, value in table.items():
        if not kinds[key].accepts(value):
            raise ValueError(f"{place}.{key} cannot be {value!r}: give {kinds[key].description}".removeprefix("."))
    for key in required:
        if key not in table:
            raise ValueError(f"{place}: the key '{key}' is missing")
    if "replicates" in kinds:
        check_names(f"{place}.shows", "value", listed(table.get("shows", ())), (*SHOWN, STOPWATCH))
    for key in ("omit_in", "on_request_in"):
        check_names(f"{place}.{key}".removeprefix("."), "profile", listed(table.get(key, ())), _PROFILES)


def split_cell(group: Table, cell: Table) -> tuple[dict[str, Any], dict[str, Any]]:
    """Splits a configuration into the group's keys that it overrides, and its options merged with the group's."""
    options = {**group.get("options", {}), **cell}
    keys = set(CELL_KEYS)
    if options.get("program", group.get("program")):
        keys -= {"hosts", "copies", "first_seed"}  # another program may have options of these names
    elif "command" in options or "command" in group:
        keys.update(COMMAND_KEYS)
    return {key: options.pop(key) for key in sorted(keys) if key in options}, options


def _check_group(name: str, group: Any) -> None:
    place = f"groups.{name}"
    _check_table(place, group, _GROUP_KEYS, ["cells"])
    check_names(f"{place}.scaling", "value", listed(group.get("scaling", ())), ("strong", "weak"))
    check_names(f"{place}.modes", "list", listed(group.get("modes", ())), ("all", "grid", "curve"))
    if "turn_rounds" in group and (group.get("timed") is False or group.keys() & {"questions", "shared_launch"}):
        raise ValueError(f"{place}: turn_rounds needs a timed group without questions and shared_launch")
    if not group["cells"]:
        raise ValueError(f"{place}.cells is empty: add a cell, like serial = {{}}")
    for part in (name, group.get("prefix", ""), *group["cells"]):
        if re.search(r"[/*\x00-\x1f]", part):
            raise ValueError(f"{place}: {part!r} becomes part of a file's name, so it cannot contain / or *")
    for cell_name, cell in group["cells"].items():
        if not isinstance(cell, dict):
            raise ValueError(f"{place}.cells.{cell_name} cannot be {cell!r}: a cell is a table of options, like {{}}")
        _check_table(f"{place}.cells.{cell_name}", split_cell(group, cell)[0], CELL_KEYS | COMMAND_KEYS)
    has_command = any("command" in table for table in (group, group.get("options", {}), *group["cells"].values()))
    if not has_command and (unused := group.keys() & COMMAND_KEYS):
        raise ValueError(f"{place}: the key '{min(unused)}' is for cells with a command, and the group has none")
    for question in group.get("questions", ()):
        subjects = "fastest" if "fastest" in question else "each"
        _check_table(f"{place}.questions", question, _QUESTION_KEYS, ["against", subjects])


def check_columns(columns: list[dict[str, Any]]) -> None:
    if not columns:
        raise ValueError("it has no columns")
    for number, column in enumerate(columns, 1):
        place = f"column {number}"
        _check_table(place, column, _COLUMN_KEYS, ["heading"])
        for key, values in _COLUMN_VALUES.items():
            check_names(f"{place}.{key}", "value", listed(column.get(key, ())), values)
        sources = sum(key in column for key in _COLUMN_SOURCES) + (column.get("shows") in ("runs", "oversubscribed"))
        if sources != 1:
            raise ValueError(f"{place} needs exactly one of the keys text, comparison and quantity")
        if "quantity" not in column and (unused := {"estimator", "arguments"} & column.keys()):
            raise ValueError(f"{place}: '{min(unused)}' needs a quantity")
        if "baseline" in column and "comparison" not in column:
            raise ValueError(f"{place}: 'baseline' needs a comparison")
        if "interval" in column and ("text" in column or column.get("shows", "value") != "value"):
            raise ValueError(f"{place}: only an estimate's value has an 'interval'")
        if "interval" in column and column.get("format") == "size":
            raise ValueError(f"{place}: the format size has no 'interval'; give the format number and a 'scale'")


def check_form(study: Table) -> None:
    if "comparisons" in study:
        raise ValueError("the heading of a comparison is [[comparison]], not [[comparisons]]")
    _check_table("", study, _STUDY_KEYS)
    check_names("profiles", "profile", study.get("profiles", {}), _PROFILES)
    _check_table("profiles", study.get("profiles", {}), dict.fromkeys(_PROFILES, _TABLE))
    for name, amounts in study.get("profiles", {}).items():
        kinds = dict.fromkeys(amounts, _either(_NUMBER, _TEXT)) | {"percent": _NUMBER}
        _check_table(f"profiles.{name}", amounts, kinds)
    for name, group in study.get("groups", {}).items():
        _check_group(name, group)
    for table in study.get("table", ()):
        if "function" in table:
            _check_table("table", table, _DRAWN_KEYS | {"title": _TEXT}, ["id", "title"])
        else:
            _check_table("table", table, _TABLE_KEYS, ["id", "title", "rows", "columns"])
    for figure in study.get("figure", ()):
        _check_table("figure", figure, _DRAWN_KEYS | {"caption": _TEXT}, ["id", "function", "caption"])
    _check_table("page", study.get("page", {}), _PAGE_KEYS)
    for fold in study.get("page", {}).get("fold", ()):
        _check_table("page.fold", fold, _FOLD_KEYS, ["title"])
    for experiment in study.get("experiment", ()):
        _check_table("experiment", experiment, _EXPERIMENT_KEYS, ["id", "quantity", "line", "setting"])
        for row in experiment.get("row", ()):
            _check_table("experiment.row", row, _ROW_KEYS, ["label", "cell"])


def check_one_line(argument: str, option: str = REPEATED) -> None:
    """Rejects a line break in an env-arg or network-arg, since a configuration stores one such argument per line."""
    if len(argument.splitlines()) > 1:
        raise ValueError(
            f"the {option} {argument!r} has a line break, which a study cannot pass on: "
            r"write the value as a Python literal on one line, like note='a\nb'"
        )


def check_line_breaks(groups: Table) -> None:
    """Checks each env-arg and network-arg for line breaks. Text with a KEY=VALUE on each line only gets a warning."""
    warnings = {}
    for name, group in groups.items():
        for cell_name, cell in group["cells"].items():
            place = f"groups.{name}.cells.{cell_name}"
            for key, value in split_cell(group, cell)[1].items():
                option = key.removeprefix("--").replace("_", "-")
                if option not in REPEATED_OPTIONS or isinstance(value, dict):
                    continue
                lines = value.splitlines() if isinstance(value, str) else []
                if len(lines) > 1 and all("=" in line for line in lines):
                    warnings[value] = f"line breaks make {len(lines)} arguments of the {option} {value!r}"
                    continue
                try:
                    for argument in value if isinstance(value, list) else [value]:
                        check_one_line(str(argument), option)
                except ValueError as error:
                    raise ValueError(f"{place}: {error}") from error
    for warning in warnings.values():
        warn(f"{warning}: write a list")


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
        return _SCHEDULES.get(text, text)
    return text
