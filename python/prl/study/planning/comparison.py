"""A study's comparisons. Each has a quantity, the configurations to measure ('subjects') and their baseline.

docs/writing-a-study.md describes the keys of a [[comparison]], and python/prl/report/estimates/ makes its estimates.
"""

from __future__ import annotations

import difflib
import inspect
import itertools
import math
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import Any

from prl.study.kinds import SUCCESS
from prl.study.planning.placeholders import fill
from prl.study.planning.size_limit import MOST_COMPARISONS, MOST_TABLE_ENTRIES, check_count
from prl.study.quantities import BOUNDS, COPIES_QUANTITIES, LOSS_QUANTITIES, QUANTITIES, QUANTITY_KINDS

# The first estimator of each list is the default.
ESTIMATORS_WITHOUT_BASELINE = (
    "typical",
    "mean",
    "median",
    "interquartile_mean",
    "share",
    "censored_median",
    "geometric_mean",
)
ESTIMATORS_WITH_BASELINE = (
    "paired_ratio",
    "of_pairs",
    "paired_difference",
    "ratio_of_means",
    "ratio_of_medians",
    "ratio_by_digest",
    "difference_of_means",
    "difference_of_interquartile_means",
    "paired_geometric_mean",
)
BASES = ("native", "emulated", "projected")
# What the word "mode" stands for in `differs`.
MODE_OPTIONS = ("collect", "workers", "inference", "agreement", "learner-threads", "shards")

_INFINITE_AFTER_A_MISS = ("steps_to_target", "seconds_to_target", "seconds_from_launch")
_NAMES = (str, list, tuple)
_TYPES: dict[str, tuple[type, ...]] = {
    "id": (str,),
    "quantity": (str,),
    "subjects": _NAMES,
    "baseline": _NAMES,
    "differs": _NAMES,
    "estimator": (str,),
    "arguments": (dict,),
    "inverse": (bool,),
    "bound": (str, int, float),
    "among": (int,),
    "fastest": (bool,),
    "only_if": (str,),
    "basis": (str,),
    "optional": (bool,),
    "prefix": (str,),
    "for_each": (dict,),
}


@dataclass(frozen=True)
class Declaration:
    """One declared comparison. `subjects` are patterns of full names, with * for any text and {workers} a number."""

    id: str
    study: str
    quantity: str
    subjects: tuple[str, ...]
    baseline: tuple[str, ...] = ()  # {workers} in a name stands for the subject's number of workers
    differs: tuple[str, ...] = ()  # the options in which a subject may differ from its baseline
    estimator: str = "paired_ratio"
    arguments: dict[str, Any] = field(default_factory=dict)  # the quantity's arguments
    inverse: bool = False  # baseline over subject, which makes a speedup of a ratio of times
    bound: str | float = ""
    among: int = 1  # the number of comparisons in the interval's Bonferroni correction
    fastest: bool = False
    only_if: str = ""  # a subject can be the fastest only if this function is true of most of its records
    basis: str = ""  # one of BASES, if the runs' options do not tell it
    optional: bool = False  # whether to skip a subject whose records lack the quantity, instead of failing

    def baselines_of(self, subject: str) -> list[str]:
        """The subject's baselines: [] if it is not a subject, and [''] if the comparison has no baseline."""
        for pattern in self.subjects:
            if found := match(pattern, subject):
                baselines = [fill(name, found.groupdict()) for name in self.baseline or ("",)]
                return [name for name in baselines if name != subject]
        return []

    def rows(self, cells: Iterable[str]) -> list[tuple[str, str]]:
        """Each subject among `cells` with each of its baselines, in the order of the declaration."""
        names = sorted(cells)
        subjects = dict.fromkeys(name for pattern in self.subjects for name in names if match(pattern, name))
        return [(subject, baseline) for subject in subjects for baseline in self.baselines_of(subject)]


def match(pattern: str, name: str) -> re.Match[str] | None:
    """Matches a configuration's name with a pattern, in which * is any text and {workers} a number."""
    return _expression(pattern).fullmatch(name)


@cache
def _expression(pattern: str) -> re.Pattern[str]:
    expression = re.escape(pattern).replace(r"\*", ".*")
    return re.compile(expression.replace(r"\{workers\}", r"(?P<workers>\d+|\{workers\})", 1))


def _unknown_name(what: str, name: str, known: Iterable[str]) -> ValueError:
    nearest = difflib.get_close_matches(name, list(known), n=1, cutoff=0)
    advice = f"; the nearest is '{nearest[0]}'" if nearest else ""
    return ValueError(f"the {what} '{name}' is unknown{advice}")


def _names(entry: Mapping[str, Any], key: str) -> list[str]:
    value = entry.get(key, ())
    names = [value] if isinstance(value, str) else list(value)
    if not all(isinstance(name, str) for name in names):
        raise ValueError(f"'{key}' must be a name or a list of names")
    return names


def _check_keys(entry: Mapping[str, Any]) -> None:
    for key, value in entry.items():
        if key not in _TYPES:
            raise _unknown_name("key", key, _TYPES)
        if type(value) not in _TYPES[key]:
            raise ValueError(f"'{key}' cannot be {value!r}")
    for key in ("id", "quantity", "subjects"):
        if not entry.get(key):
            raise ValueError(f"the key '{key}' is missing")
    for key in ("among", "bound"):
        if not isinstance(entry.get(key, ""), str) and not entry[key] > 0:
            raise ValueError(f"'{key}' must be above 0")
    if entry.get("basis") and entry["basis"] not in BASES:
        raise _unknown_name("basis", entry["basis"], BASES)
    if not all(isinstance(values, list) and values for values in entry.get("for_each", {}).values()):
        raise ValueError("each name in 'for_each' needs a list of values")


def _estimator(entry: Mapping[str, Any]) -> str:
    known = ESTIMATORS_WITH_BASELINE if entry.get("baseline") else ESTIMATORS_WITHOUT_BASELINE
    estimator = str(entry.get("estimator", known[0]))
    if estimator not in known:
        having = "with" if entry.get("baseline") else "without"
        raise ValueError(f"{having} a baseline, the estimator is one of {', '.join(known)}, and not '{estimator}'")
    if entry.get("fastest") and estimator != "paired_ratio":
        raise ValueError("'fastest' needs a baseline and the estimator paired_ratio")
    if not entry.get("baseline") and (entry.get("inverse") or (entry.get("bound") and isinstance(entry["bound"], str))):
        raise ValueError("'inverse' and a named 'bound' need a baseline")
    if entry.get("among", 1) > 1 and estimator in ("typical", "of_pairs"):
        raise ValueError(f"the estimator {estimator} does not take 'among'")
    condition = entry.get("only_if")
    if condition and not (entry.get("fastest") and (":" in condition or condition == "has_cores")):
        raise ValueError("'only_if' is has_cores or a module:function, and needs 'fastest'")
    return estimator


def _check_functions(declaration: Declaration) -> None:
    """Checks the names of the quantity and the bound. A study's own functions are looked up only for its page."""
    bound = declaration.bound
    if isinstance(bound, str) and ":" not in bound and bound not in ("", *BOUNDS):
        raise _unknown_name("bound", bound, BOUNDS)
    if ":" in declaration.quantity:
        return
    if declaration.quantity not in QUANTITIES:
        raise _unknown_name("quantity", declaration.quantity, QUANTITIES)
    if declaration.estimator == "share" and QUANTITY_KINDS[declaration.quantity] != SUCCESS:
        raise ValueError("the estimator share needs a quantity that is 0 or 1, such as holds_target")
    if declaration.estimator == "censored_median" and declaration.quantity not in (
        "steps_to_target",
        "seconds_to_target",
    ):
        raise ValueError("the estimator censored_median needs steps_to_target or seconds_to_target")
    if declaration.estimator.endswith("geometric_mean") and declaration.quantity in _INFINITE_AFTER_A_MISS:
        raise ValueError(
            f"a seed that misses the target has infinite {declaration.quantity}, and so no geometric mean: "
            "give restricted_steps_to_target or restricted_seconds_from_launch"
        )
    is_of_pairs = declaration.quantity in (*LOSS_QUANTITIES.values(), *COPIES_QUANTITIES, "amdahl_limit")
    if is_of_pairs and (declaration.estimator != "of_pairs" or declaration.inverse):
        raise ValueError(f"{declaration.quantity} needs a baseline and the estimator of_pairs, without 'inverse'")
    kind = QUANTITY_KINDS.get(declaration.quantity)
    is_ranked = not kind or (kind.unit in ("1/s", "seconds", "steps") and kind.more_is_better != declaration.inverse)
    if declaration.fastest and not is_ranked:
        raise ValueError("'fastest' needs a speed, or seconds or steps together with inverse = true")
    function = QUANTITIES[declaration.quantity]
    taken = set(list(inspect.signature(function).parameters)[1:]) if inspect.isfunction(function) else set()
    taken.discard("baseline")  # This parameter takes the baseline's record, so the study file does not give it.
    for name, value in declaration.arguments.items():
        if name not in taken:
            raise _unknown_name("argument", name, taken)
        if not isinstance(value, int | float):
            raise ValueError(f"the argument '{name}' must be a number")
    if missing := taken - {"in_a_row", *declaration.arguments}:
        raise ValueError(f"{declaration.quantity} needs '{min(missing)}' in its arguments")


def _counted(entry: Mapping[str, Any], earlier: int = 0) -> int:
    """The number of pairs of a subject and a baseline, with the `earlier` ones. Raises ValueError for too many."""
    repeats = math.prod(len(values) for values in entry.get("for_each", {}).values())
    count = earlier + repeats * len(_names(entry, "subjects")) * max(1, len(_names(entry, "baseline")))
    check_count(count, MOST_COMPARISONS, "comparisons", "'for_each', 'subjects' or 'baseline'")
    return count


def _values(names: Iterable[str], combination: Iterable[Any]) -> dict[str, Any]:
    """The placeholders of one `for_each` combination. An item that is a TOML table adds NAME_KEY for each key."""
    values = {}
    for name, item in zip(names, combination, strict=True):
        values[name] = item
        if isinstance(item, dict):
            values |= {f"{name}_{key}": value for key, value in item.items()}
    return values


def _arguments(entry: Mapping[str, Any], values: Mapping[str, Any]) -> dict[str, Any]:
    """The quantity's arguments, with each "{name}" replaced by its value from `for_each`, which keeps its type."""
    places = {f"{{{name}}}": value for name, value in values.items()}
    return {name: places.get(str(value), value) for name, value in entry.get("arguments", {}).items()}


def declarations_of(study: str, entry: Mapping[str, Any]) -> list[Declaration]:
    """One declaration for each combination of the entry's `for_each`. Raises ValueError."""
    _check_keys(entry)
    _counted(entry)
    differs = _names(entry, "differs")
    if "mode" in differs:
        differs.remove("mode")
        differs += MODE_OPTIONS
    prefix = entry.get("prefix", "{study}.").replace("{study}", study)
    for_each = entry.get("for_each", {})
    optional = {
        key: entry[key]
        for key in ("inverse", "bound", "among", "fastest", "only_if", "basis", "optional")
        if key in entry
    }
    declarations = []
    for combination in itertools.product(*for_each.values()):
        values = _values(for_each, combination)
        declaration = Declaration(
            id=f"{study}.{fill(entry['id'], values)}",
            study=study,
            quantity=fill(entry["quantity"], values),
            subjects=tuple(fill(prefix + name, values) for name in _names(entry, "subjects")),
            baseline=tuple(fill(prefix + name, values) for name in _names(entry, "baseline")),
            differs=tuple(differs),
            estimator=_estimator(entry),
            arguments=_arguments(entry, values),
            **optional,
        )
        _check_functions(declaration)
        declarations.append(declaration)
    return declarations


def load_comparisons(study: str, entries: Any, cells: list[str]) -> tuple[Declaration, ...]:
    """The comparisons of a study whose configurations are `cells`. Raises ValueError, which names the faulty one."""
    if not isinstance(entries, list):
        raise ValueError("write each comparison under a heading [[comparison]], with two brackets")
    declarations: list[Declaration] = []
    first_by_id: dict[str, Declaration] = {}
    rows: set[tuple[str, str, str]] = set()
    count = 0
    for number, entry in enumerate(entries, 1):
        try:
            _check_keys(entry)
            count = _counted(entry, count)
            for declaration in declarations_of(study, entry):
                _check_names(declaration, cells)
                first = first_by_id.setdefault(declaration.id, declaration)
                if first is not declaration and (first.fastest or declaration.fastest):
                    raise ValueError("a comparison with 'fastest' needs an id of its own")
                added = {(declaration.id, *row) for row in declaration.rows(cells)}
                if twice := rows & added:
                    raise ValueError(f"it is declared twice for {min(twice)[1]}")
                rows |= added
                check_count(len(rows), MOST_TABLE_ENTRIES, "estimates", "'for_each', 'subjects' or 'baseline'")
                declarations.append(declaration)
        except ValueError as error:
            raise ValueError(f"comparison {entry.get('id', number)}: {error}") from error
    return tuple(declarations)


def _check_names(declaration: Declaration, cells: list[str]) -> None:
    if any("*" in name for name in declaration.baseline):
        raise ValueError("a baseline is named in full, without *")
    for pattern in (*declaration.subjects, *declaration.baseline):
        if not any(match(pattern, cell) or match(cell, pattern) for cell in cells):
            raise _unknown_name("configuration", pattern, cells)
