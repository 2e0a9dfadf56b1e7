"""The functions that a study names as module:function.

A stored study is untrusted data. It may name the suite's functions in `plots/`, but any other function runs only after
the user has named a study file that declares it.
"""

from __future__ import annotations

import importlib
import inspect
import math
import sys
import traceback
from collections.abc import Callable, Iterable
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

from prl.signatures import signature_of
from prl.suite import SUITE

if TYPE_CHECKING:
    from prl.study.planning.comparison import Declaration

Function = Callable[..., Any]
_SUITE_FOLDERS = ("experiments", "plots")
_PLOTS = "prl.suite.plots."
# The user's functions that a named study file has declared, by module:function.
_own: dict[str, Function] = {}


class FunctionError(ValueError):
    """A function that a study names has failed, or has returned what its place cannot show."""


def _import_own(name: str, directory: Path) -> Function:
    module, _, attribute = name.partition(":")
    if "/" in name or module.endswith(".py"):
        raise ValueError("name the module as an import does, without / and .py")
    # The study's folder comes last, so that none of its files replaces a library that the report needs.
    if str(directory) not in sys.path:
        sys.path.append(str(directory))
    function: Function = getattr(importlib.import_module(module), attribute)
    if inspect.isbuiltin(function) or not callable(function):
        raise TypeError("it is no function that reads records")
    return function


def _is_of_suite(name: str, directory: Path) -> bool:
    """Whether the name is of the suite's folders, and no module beside the study file has it too."""
    parts = name.partition(":")[0].split(".")
    if parts[0] not in _SUITE_FOLDERS:
        return False
    beside = directory.joinpath(*parts)
    return directory == SUITE or not (beside.is_dir() or beside.with_suffix(".py").is_file())


def import_functions(names: Iterable[str], directory: Path) -> None:
    """Imports the user's functions of a study file in `directory`, which may then run. Raises ValueError."""
    for name in names:
        try:
            if _is_of_suite(name, directory):
                planning_function(name)
            else:
                _own[name] = _import_own(name, directory)
        except (Exception, SystemExit) as error:
            raise ValueError(f"'{name}' is no usable module:function in {directory}: {error!r}") from error


def planning_function(name: str) -> Function:
    """A function that a study file names. Never pass it a name from a stored study."""
    if name in _own:
        return _own[name]
    module, _, attribute = name.partition(":")
    if module.partition(".")[0] in _SUITE_FOLDERS:
        module = f"prl.suite.{module}"
    function: Function = getattr(importlib.import_module(module), attribute)
    return function


@cache
def _function_of_plots(name: str) -> Function | None:
    module, _, attribute = name.partition(":")
    if not module.startswith("plots."):
        return None
    try:
        function = getattr(importlib.import_module(f"prl.suite.{module}"), attribute, None)
    except ModuleNotFoundError as error:
        if str(error.name).startswith(_PLOTS):
            return None
        raise
    # A module also has the names that it imports.
    defined_in = getattr(getattr(function, "func", function), "__module__", "")
    return function if callable(function) and defined_in.startswith(_PLOTS) else None


def report_function(name: str) -> Function | None:
    """The function that a stored study names, or None if it may not run or no longer exists."""
    return _own.get(name) or _function_of_plots(name)


def functions_of(declaration: Declaration) -> dict[str, str]:
    """Each module:function of a comparison, by the key that names it."""
    names = {"quantity": declaration.quantity, "bound": str(declaration.bound), "only_if": declaration.only_if}
    return {key: name for key, name in names.items() if ":" in name}


def check_parameters(declaration: Declaration) -> None:
    """Raises ValueError unless a comparison's functions take what they will get, so no mistake waits for the report."""
    for key, name in functions_of(declaration).items():
        takes_pair = key == "bound" or (key == "quantity" and declaration.estimator == "of_pairs")
        records = ["subject", "baseline"] if takes_pair else ["subject"]
        arguments = {} if key == "bound" else dict(declaration.arguments)
        try:
            signature = signature_of(planning_function(name))
            if key != "bound" and "in_a_row" in signature.parameters:
                arguments.setdefault("in_a_row", 1)
            signature.bind(*records, **arguments)
        except TypeError as error:
            raise ValueError(f"{declaration.id}: the {key} '{name}' has the wrong parameters: {error}") from error


def cause_of(error: BaseException, name: str) -> str:
    """One line on an error in the module:function `name`, with the last line of the user's module that was running."""
    text = " ".join(str(error).split())
    if name not in _own:
        return text if type(error) is ValueError else f"{type(error).__name__}: {text}"
    file = getattr(sys.modules.get(name.partition(":")[0]), "__file__", None)
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if frame.filename == file]
    place = f" ({file}, line {frames[-1].lineno}: {frames[-1].line})" if frames else ""
    return f"{type(error).__name__}: {text}{place}"


@cache
def _warn_of_gap(comparison: str, name: str, cause: str) -> None:
    print(f"prl: warning: {comparison} lacks figures, because '{name}' gave no number: {cause}", file=sys.stderr)


def guarded(declaration: Declaration, name: str, function: Function) -> Function:
    """Wraps a user's function so that it returns a float or raises a ValueError that names it. Others are unchanged."""
    if name not in _own:
        return function

    def call(*records: Any) -> float:
        try:
            return float(function(*records))
        except (Exception, SystemExit) as error:
            # A misspelt key raises the same error as a field that some records rightly lack, so the user must judge.
            if declaration.optional and isinstance(error, KeyError | TypeError | ZeroDivisionError):
                _warn_of_gap(declaration.id, name, cause_of(error, name))
                return math.nan
            cause = cause_of(error, name)
            raise FunctionError(f"{declaration.id}: the function '{name}' gave no number: {cause}") from error

    return call
