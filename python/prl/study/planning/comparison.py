"""A study's comparisons. Each has a quantity, the configurations to measure ('subjects') and their baseline.

schema.py describes the keys of a [[comparison]], and python/prl/report/estimates/ makes its estimates.
"""

from __future__ import annotations

import inspect
import itertools
import math
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import Any

from prl.signatures import signature_of
from prl.study.kinds import SUCCESS
from prl.study.planning.placeholders import fill
from prl.study.planning.schema import Comparison, validated
from prl.study.planning.size_limit import MOST_COMPARISONS, MOST_TABLE_ENTRIES, check_count
from prl.study.planning.study_file import check_names, listed
from prl.study.quantities import BOUNDS, COPIES_QUANTITIES, LOSS_QUANTITIES, QUANTITIES, QUANTITY_KINDS

# The first estimator of each list is the default. Those without a note have plain names.
#
#     typical            the timings of one configuration (prl/measuring/estimates.py)
#     share              the share of seeds that hold a target
#     censored_median    the median steps to a target, including the seeds that miss it
#     paired_ratio       timings in pairs; the other paired estimators compare seed by seed too
#     of_pairs           for a quantity that is a function of both records of a pair
#     ratio_of_...       for independent seeds, as is difference_of_...
#     ratio_by_digest    paired_ratio if both sides learn bitwise the same, and otherwise ratio_of_medians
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
    "ratio_of_interquartile_means",
    "ratio_by_digest",
    "difference_of_means",
    "difference_of_interquartile_means",
    "paired_geometric_mean",
)
# What the word "mode" stands for in `differs`.
MODE_OPTIONS = ("collect", "workers", "inference", "agreement", "learner-threads", "shards")

_SIZE_KEYS = "'for_each', 'subjects' or 'baseline'"
_INFINITE_AFTER_A_MISS = ("steps_to_target", "seconds_to_target", "seconds_from_launch")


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
    basis: str = ""  # native, emulated or projected, if the runs' options do not tell it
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


def _check_estimator(declaration: Declaration) -> None:
    estimator = declaration.estimator
    known = ESTIMATORS_WITH_BASELINE if declaration.baseline else ESTIMATORS_WITHOUT_BASELINE
    if estimator not in known:
        having = "with" if declaration.baseline else "without"
        raise ValueError(f"{having} a baseline, the estimator is one of {', '.join(known)}, and not '{estimator}'")
    if declaration.fastest and estimator != "paired_ratio":
        raise ValueError("'fastest' needs a baseline and the estimator paired_ratio")
    if declaration.among > 1 and estimator in ("typical", "of_pairs"):
        raise ValueError(f"the estimator {estimator} does not take 'among'")


def _check_functions(declaration: Declaration) -> None:
    """Checks the names of the quantity and the bound. A study's own functions are looked up only for its page."""
    bound = declaration.bound
    if isinstance(bound, str) and bound and ":" not in bound:
        check_names("", "bound", [bound], BOUNDS)
    if ":" in declaration.quantity:
        return
    check_names("", "quantity", [declaration.quantity], QUANTITIES)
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
    taken = set(list(signature_of(function).parameters)[1:]) if inspect.isfunction(function) else set()
    taken.discard("baseline")  # This parameter takes the baseline's record, so the study file does not give it.
    check_names("", "argument", declaration.arguments, taken)
    for name, value in declaration.arguments.items():
        if not isinstance(value, int | float):
            raise ValueError(f"the argument '{name}' must be a number")
    if missing := taken - {"in_a_row", *declaration.arguments}:
        raise ValueError(f"{declaration.quantity} needs '{min(missing)}' in its arguments")


def _pairs(entry: Comparison) -> int:
    """The number of pairs of a subject and a baseline, without making them."""
    repeats = math.prod(map(len, entry.for_each.values()))
    return repeats * len(listed(entry.subjects)) * max(1, len(listed(entry.baseline)))


def _values(names: Iterable[str], combination: Iterable[Any]) -> dict[str, Any]:
    """The placeholders of one `for_each` combination. An item that is a TOML table adds NAME_KEY for each key."""
    values = {}
    for name, item in zip(names, combination, strict=True):
        values[name] = item
        if isinstance(item, dict):
            values |= {f"{name}_{key}": value for key, value in item.items()}
    return values


def _declaration(study: str, entry: Comparison, values: Mapping[str, Any]) -> Declaration:
    """The entry with one combination of its `for_each`."""
    prefix = entry.prefix.replace("{study}", study)
    differs = [name for name in listed(entry.differs) if name != "mode"]
    if "mode" in listed(entry.differs):
        differs += MODE_OPTIONS
    estimators = ESTIMATORS_WITH_BASELINE if entry.baseline else ESTIMATORS_WITHOUT_BASELINE
    # An argument that is a placeholder keeps the type of its value.
    by_placeholder = {f"{{{name}}}": value for name, value in values.items()}
    declaration = Declaration(
        id=f"{study}.{fill(entry.id, values)}",
        study=study,
        quantity=fill(entry.quantity, values),
        subjects=tuple(fill(prefix + name, values) for name in listed(entry.subjects)),
        baseline=tuple(fill(prefix + name, values) for name in listed(entry.baseline)),
        differs=tuple(differs),
        estimator=fill(entry.estimator, values) or estimators[0],
        arguments={name: by_placeholder.get(str(value), value) for name, value in entry.arguments.items()},
        **entry.model_dump(include={"inverse", "bound", "among", "fastest", "only_if", "basis", "optional"}),
    )
    _check_estimator(declaration)
    _check_functions(declaration)
    return declaration


def declarations_of(study: str, entry: Comparison | Mapping[str, Any]) -> list[Declaration]:
    """One declaration for each combination of the entry's `for_each`. Raises ValueError."""
    entry = validated(Comparison, entry)
    check_count(_pairs(entry), MOST_COMPARISONS, "comparisons", _SIZE_KEYS)
    combinations = itertools.product(*entry.for_each.values())
    return [_declaration(study, entry, _values(entry.for_each, combination)) for combination in combinations]


def load_comparisons(study: str, entries: Sequence[Comparison], cells: list[str]) -> tuple[Declaration, ...]:
    """The comparisons of a study whose configurations are `cells`. Raises ValueError, which names the faulty one."""
    check_count(sum(map(_pairs, entries)), MOST_COMPARISONS, "comparisons", _SIZE_KEYS)
    declarations: list[Declaration] = []
    first_by_id: dict[str, Declaration] = {}
    rows: set[tuple[str, str, str]] = set()
    for entry in entries:
        try:
            for declaration in declarations_of(study, entry):
                _check_cells(declaration, cells)
                first = first_by_id.setdefault(declaration.id, declaration)
                if first is not declaration and (first.fastest or declaration.fastest):
                    raise ValueError("a comparison with 'fastest' needs an id of its own")
                added = {(declaration.id, *row) for row in declaration.rows(cells)}
                if twice := rows & added:
                    raise ValueError(f"it is declared twice for {min(twice)[1]}")
                rows |= added
                check_count(len(rows), MOST_TABLE_ENTRIES, "estimates", _SIZE_KEYS)
                declarations.append(declaration)
        except ValueError as error:
            raise ValueError(f"comparison {entry.id}: {error}") from error
    return tuple(declarations)


def _check_cells(declaration: Declaration, cells: list[str]) -> None:
    if any("*" in name for name in declaration.baseline):
        raise ValueError("a baseline is named in full, without *")
    for pattern in (*declaration.subjects, *declaration.baseline):
        if not any(match(pattern, cell) or match(cell, pattern) for cell in cells):
            check_names("", "configuration", [pattern], cells)
