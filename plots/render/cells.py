"""A table's cells that hold numbers. Each keeps its value and its format, and every export writes those its own way.

They are strings too, with the text that a page shows, because earlier releases offered cells as strings.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from prl.statistics import Estimate

NOTHING = "\N{EN DASH}"
NOT_REACHED = "not reached"
TOO_UNCERTAIN = "too uncertain"
_IMPLAUSIBLE_FACTOR = 1000


@dataclass(frozen=True)
class Format:
    decimals: int = 0
    scale: float = 1.0
    unit: str = ""
    limit: float | None = None  # an infinite value is known only to lie beyond this

    def digits(self, value: float, separator: str = ",") -> str:
        """The value without its unit. `separator` stands between thousands."""
        if math.isnan(value):
            return NOTHING
        if math.isinf(value) and self.limit is not None and math.isfinite(self.limit):
            return f"> {self.digits(self.limit, separator)}"
        if math.isinf(value):
            return "∞" if value > 0 else "-∞"
        return f"{self.scale * value:z{separator}.{self.decimals}f}"


class Number(str):
    value: float
    form: Format


class Bounds(str):
    """The interval of an estimate. It has no `ends` where the runs support none."""

    estimate: Estimate
    ends: tuple[str, ...] = ()


class WithBounds(str):
    """A number that is followed by its interval."""

    figure: str
    bounds: str


def number_cell(value: float, form: Format) -> Number:
    cell = Number(form.digits(value) + form.unit)
    cell.value = value
    cell.form = form
    return cell


def unreached_cell(estimate: Estimate) -> str:
    """Returns the text that replaces the number if at least half of the seeds missed the target, and otherwise ''."""
    unreached = getattr(estimate, "unreached", ())
    if "subject" in unreached:
        return NOT_REACHED
    return f"{NOT_REACHED} by the baseline" if unreached else ""


def says_nothing(estimate: Estimate) -> bool:
    """Whether the interval excludes no plausible value, as [0, ∞] and [0.0001, 5000] do for a ratio."""
    has_no_low = estimate.low == -math.inf or 0 <= estimate.low < 1 / _IMPLAUSIBLE_FACTOR
    has_no_high = estimate.high == math.inf or estimate.high > _IMPLAUSIBLE_FACTOR * max(1, estimate.value)
    return has_no_low and has_no_high and not unreached_cell(estimate)


def unless_uncertain(figure: str, estimate: Estimate) -> str:
    """Puts words in place of a number whose interval says nothing. The cell keeps its value for the CSV file."""
    if not (isinstance(figure, Number) and says_nothing(estimate)):
        return figure
    cell = Number(TOO_UNCERTAIN)
    vars(cell).update(vars(figure))
    return cell


def bounds_cell(estimate: Estimate, low: Format, high: Format, is_known: bool = True) -> Bounds:
    """Returns the cell of an estimate's interval. It marks a failed check even if the interval is unknown."""
    has_ends = is_known and not unreached_cell(estimate)
    if has_ends and not says_nothing(estimate):
        cell = Bounds(f"[{low.digits(estimate.low)}, {high.digits(estimate.high)}]{high.unit}{estimate.caveat}")
    elif getattr(estimate, "faults", ()):
        cell = Bounds(f"[{NOTHING}, {NOTHING}]{high.unit}{estimate.caveat}")
    else:
        cell = Bounds(NOTHING)
    if has_ends:
        cell.ends = (number_cell(estimate.low, low), number_cell(estimate.high, high))
    cell.estimate = estimate
    return cell


def inline(figure: str, bounds: str) -> str:
    """A number and its interval in one cell, for a table's `with_intervals`."""
    if isinstance(bounds, Bounds) and bounds.ends and hasattr(bounds, "estimate"):
        figure = unless_uncertain(figure, bounds.estimate)
    elif bounds == NOTHING:
        return figure
    # The unit is written once, after the interval.
    unit = figure.form.unit if isinstance(figure, Number) and f"]{figure.form.unit}" in bounds else ""
    cell = WithBounds(figure if bounds == NOTHING else f"{figure.removesuffix(unit)} {bounds}")
    cell.figure = figure
    cell.bounds = bounds
    return cell
