"""The functions that a user's study names as module:function.

Records are untrusted data, so a function runs only if the user has named the study file that declares it.
"""

from __future__ import annotations

import inspect
import math
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from pathlib import Path
from typing import Any

from prl.study.quantities import Function
from prl.study.planning.comparison import Declaration
from prl.study.planning.configuration import named_function
from prl.study.planning.table import DeclaredTable

_permitted: ContextVar[Sequence[Declaration]] = ContextVar("permitted_declarations", default=())
_causes_of_gaps: ContextVar[dict[str, str]] = ContextVar("causes_of_gaps")


def functions_of(declaration: Declaration) -> dict[str, str]:
    """Each module:function of a comparison, by the key that names it."""
    names = {"quantity": declaration.quantity, "bound": str(declaration.bound), "only_if": declaration.only_if}
    return {key: name for key, name in names.items() if ":" in name}


def _check_function(declaration: Declaration, key: str, name: str) -> None:
    if "/" in name or ".py:" in name:
        raise ValueError("name the module as an import does, without / and .py")
    function = named_function(name)
    if inspect.isbuiltin(function):
        raise TypeError("it is built into Python, and reads no record")
    signature = inspect.signature(function)
    takes_pair = key == "bound" or (key == "quantity" and declaration.estimator == "of_pairs")
    records = ["subject", "baseline"] if takes_pair else ["subject"]
    arguments = {} if key == "bound" else dict(declaration.arguments)
    if key != "bound" and "in_a_row" in signature.parameters:
        arguments.setdefault("in_a_row", 1)
    signature.bind(*records, **arguments)


def import_functions(declarations: Iterable[Declaration], directory: Path) -> None:
    """Imports the functions and checks their parameters, so that no mistake waits for the report. Raises ValueError."""
    for declaration in declarations:
        for key, name in functions_of(declaration).items():
            # The study's folder comes last, so that none of its files replaces a library that the report needs.
            if str(directory) not in sys.path:
                sys.path.append(str(directory))
            try:
                _check_function(declaration, key, name)
            except (Exception, SystemExit) as error:
                module_name = name.partition(":")[0]
                # A package of the same name, such as the suite's `experiments`, may hide the user's folder.
                module = sys.modules.get(module_name) or sys.modules.get(module_name.partition(".")[0])
                place = getattr(module, "__file__", None) or directory
                raise ValueError(
                    f"{declaration.id}: the {key} '{name}' is no usable module:function in {place}: {error!r}"
                ) from error


@contextmanager
def permitting(declarations: Sequence[Declaration]) -> Iterator[None]:
    """Lets a report run the functions of these declarations, which come from a file that the user has named."""
    token = _permitted.set(declarations)
    causes: dict[str, str] = {}
    causes_token = _causes_of_gaps.set(causes)
    try:
        yield
        # A misspelt key raises the same error as a field that some records rightly lack, so the user must judge.
        for name, cause in causes.items():
            print(f"report: warning: {name} lacks figures, because {cause}", file=sys.stderr)
    finally:
        _causes_of_gaps.reset(causes_token)
        _permitted.reset(token)


def permitted_for(stored: Mapping[str, Any]) -> Declaration | None:
    """The user's own declaration that matches one in plan.json, or None. The plan is not trusted to name code."""
    wanted = (stored.get("id"), tuple(stored.get("subjects", ())), tuple(stored.get("baseline", ())))
    return next((own for own in _permitted.get() if (own.id, own.subjects, own.baseline) == wanted), None)


def permitted_table(stored: DeclaredTable, comparisons: Sequence[Declaration]) -> DeclaredTable:
    """The stored table, without figures in the columns that need a function which may not run."""
    columns = []
    for column in stored.columns:
        own = column.declaration
        needed = [own] if own else [entry for entry in comparisons if entry.id == column.comparison]
        if any(functions_of(entry) and not permitted_for(vars(entry)) for entry in needed):
            columns.append(replace(column, declaration=None, comparison="", baseline="", otherwise="needs --study"))
        elif own and functions_of(own):
            columns.append(replace(column, declaration=permitted_for(vars(own))))
        else:
            columns.append(column)
    return replace(stored, columns=tuple(columns))


def guarded(declaration: Declaration, name: str, function: Function) -> Function:
    """Wraps a user's function so that it returns a float or raises a ValueError that names it. Others are unchanged."""
    if ":" not in name or not permitted_for(vars(declaration)):
        return function

    def call(*records: Any) -> float:
        try:
            return float(function(*records))
        except (Exception, SystemExit) as error:
            if declaration.optional and isinstance(error, KeyError | TypeError | ZeroDivisionError):
                _causes_of_gaps.get({}).setdefault(declaration.id, f"the function '{name}' gave no number: {error!r}")
                return math.nan
            raise ValueError(f"{declaration.id}: the function '{name}' gave no number: {error!r}") from error

    return call
