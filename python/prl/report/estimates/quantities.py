"""The functions behind a declaration's quantity and bound: standard ones, or a study's own as `module:function`."""

from __future__ import annotations

import inspect
import re
from collections.abc import Mapping
from contextlib import suppress
from functools import partial

from prl.study.kinds import SPEED, QuantityKind
from prl.study.quantities import BOUNDS, QUANTITIES, QUANTITY_KINDS, Function
from prl.study.planning.comparison import Declaration
from prl.study.planning.configuration import named_function
from prl.study.planning.own_functions import guarded
from prl.report.records.method import Method


def _function(what: str, name: str, known: Mapping[str, Function]) -> Function:
    if name in known:
        return known[name]
    try:
        function: Function = named_function(name)
    except (ImportError, AttributeError) as error:
        raise ValueError(f"the {what} '{name}' is not found: {error}") from error
    return function


def quantity_of(declaration: Declaration, method: Method) -> Function:
    """The quantity's function with the declared arguments and the method's `in_a_row`. Raises ValueError."""
    function = _function("quantity", declaration.quantity, QUANTITIES)
    arguments = dict(declaration.arguments)
    if inspect.isfunction(function) and "in_a_row" in inspect.signature(function).parameters:
        arguments.setdefault("in_a_row", method.in_a_row)
    return guarded(declaration, declaration.quantity, partial(function, **arguments))


def _guessed_kind(quantity: str) -> QuantityKind:
    """Guesses a quantity's kind from its name, since functions written for earlier releases declare none."""
    name = quantity.rpartition(":")[2]
    if name.endswith("_per_second"):
        return SPEED
    unit = "steps" if name.startswith("steps") else "seconds"
    if name.rpartition("_")[2] == "share":
        unit = "share"
    is_learned = re.search("steps_t|bytes|return|error|target", name) and not re.search("second|time_", name)
    return QuantityKind(unit, "seed" if is_learned else "timing", from_returns=name.endswith(("_return", "_target")))


def kind_of(quantity: str) -> QuantityKind:
    """The kind of a standard quantity, or of a `module:function`."""
    kind = QUANTITY_KINDS.get(quantity)
    if ":" in quantity:
        # quantity_of() raises the error for a function that is not found.
        with suppress(ValueError):
            kind = getattr(_function("quantity", quantity, QUANTITIES), "kind", None)
    return kind or _guessed_kind(quantity)


def bound_of(declaration: Declaration) -> Function | None:
    """The function of the declared bound, if there is one. Raises ValueError."""
    bound = declaration.bound
    if isinstance(bound, str):
        return guarded(declaration, bound, _function("bound", bound, BOUNDS)) if bound else None
    return lambda subject, baseline: bound
