"""The kinds of quantity. A kind decides how a figure is estimated and checked, and whether a second run must repeat it.

A study's own function states its kind with `@measures(SECONDS)`. The standard quantities have a table in quantities.py.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

# What decides the value in a deterministic run, besides the code and the options.
Dependence = Literal["seed", "timing", "machine"]


@dataclass(frozen=True)
class QuantityKind:
    unit: str
    depends_on: Dependence
    more_is_better: bool | None = None  # None if neither direction is better
    from_returns: bool = False  # whether it is computed from the run's returns


SPEED = QuantityKind("1/s", "timing", more_is_better=True)
WHOLE_RUN_SPEED = QuantityKind("1/s from launch to exit", "timing", more_is_better=True)
SECONDS = QuantityKind("seconds", "timing", more_is_better=False)
SECONDS_TO_TARGET = QuantityKind("seconds", "timing", more_is_better=False, from_returns=True)
MILLISECONDS = QuantityKind("milliseconds", "timing", more_is_better=False)
MICROSECONDS = QuantityKind("microseconds", "timing", more_is_better=False)
TIME_SHARE = QuantityKind("share", "timing")
TIME_RATIO = QuantityKind("ratio", "timing")
LAG = QuantityKind("updates", "timing", more_is_better=False)
# Traffic, like memory, is not fixed by the seed: it follows the transport and the balancing of load.
BYTES = QuantityKind("bytes", "machine", more_is_better=False)

RETURN = QuantityKind("return", "seed", more_is_better=True, from_returns=True)
SUCCESS = QuantityKind("0 or 1", "seed", more_is_better=True, from_returns=True)
STEPS_TO_TARGET = QuantityKind("steps", "seed", more_is_better=False, from_returns=True)
STEPS = QuantityKind("steps", "seed", more_is_better=False)
STEP_SHARE = QuantityKind("share", "seed")
COUNT = QuantityKind("count", "seed")
# An error, a distance or a spread, in the unit of what deviates.
DEVIATION = QuantityKind("", "seed", more_is_better=False)


def measures[Function: Callable[..., float]](kind: QuantityKind) -> Callable[[Function], Function]:
    """Declares the kind of a quantity's function, as its attribute `kind`."""

    def declare(function: Function) -> Function:
        vars(function)["kind"] = kind
        return function

    return declare
