"""The functions behind a declaration's quantity and bound: standard ones, or a study's own as `module:function`."""

from __future__ import annotations

import inspect
import re
from collections.abc import Mapping
from functools import partial

from prl.signatures import signature_of
from prl.study.functions import functions_of, guarded, report_function
from prl.study.kinds import SPEED, QuantityKind
from prl.study.planning.comparison import Declaration
from prl.study.quantities import BOUNDS, QUANTITIES, QUANTITY_KINDS, Function

# A training holds a return once so many evaluations in a row reach it.
IN_A_ROW = 5


def can_run(declaration: Declaration) -> bool:
    """Whether all functions that the declaration names exist and may run."""
    return all(map(report_function, functions_of(declaration).values()))


def _function(name: str, standard: Mapping[str, Function]) -> Function:
    function = standard.get(name) or report_function(name)
    if function is None:
        raise ValueError(f"the function '{name}' is not found")
    return function


def quantity_of(declaration: Declaration) -> Function:
    """The quantity's function with the declared arguments. Raises ValueError."""
    function = _function(declaration.quantity, QUANTITIES)
    arguments = dict(declaration.arguments)
    if inspect.isfunction(function) and "in_a_row" in signature_of(function).parameters:
        arguments.setdefault("in_a_row", IN_A_ROW)
    return guarded(declaration, declaration.quantity, partial(function, **arguments))


def _kind_by_name(quantity: str) -> QuantityKind:
    """The kind of a user's function that has no @measures."""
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
    return QUANTITY_KINDS.get(quantity) or getattr(report_function(quantity), "kind", None) or _kind_by_name(quantity)


def bound_of(declaration: Declaration) -> Function | None:
    """The function of the declared bound, if there is one. Raises ValueError."""
    bound = declaration.bound
    if isinstance(bound, str):
        return guarded(declaration, bound, _function(bound, BOUNDS)) if bound else None
    return lambda subject, baseline: bound
