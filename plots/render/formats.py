"""The formats of figures. Most give a cell that keeps its value (cells.py)."""

from __future__ import annotations

import math

from plots.render.cells import NOTHING as NOTHING
from plots.render.cells import Bounds as Bounds
from plots.render.cells import Format, bounds_cell, number_cell, unless_uncertain, unreached_cell
from plots.render.cells import inline as inline
from prl.statistics import Estimate

SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0}
NO_ESTIMATE = (NOTHING, NOTHING, "0")
_PREFIXES = ((1e9, "G"), (1e6, "M"), (1e3, "k"))


def _decimals(value: float, digits: int) -> int:
    if value == 0 or not math.isfinite(value):
        return 0
    return max(0, digits - 1 - math.floor(math.log10(abs(value))))


def number(value: float, digits: int = 3) -> str:
    """`digits` significant ones, thousands separated, never an exponent."""
    return number_cell(value, Format(_decimals(value, digits)))


def whole(value: float) -> str:
    return number_cell(value, Format())


def _interval(estimate: Estimate, digits: int, scale: float, unit: str) -> str:
    """With as many decimals as the value has. A value of 0 or infinity has none, so then the larger end decides."""
    magnitude = estimate.value
    if magnitude == 0 or not math.isfinite(magnitude):
        magnitude = max((abs(end) for end in (estimate.low, estimate.high) if math.isfinite(end)), default=0.0)
    form = Format(_decimals(scale * magnitude, digits), scale, unit)
    return bounds_cell(estimate, form, form, is_known=not math.isnan(estimate.low))


def interval(estimate: Estimate, digits: int = 3) -> str:
    return _interval(estimate, digits, 1, "")


def whole_interval(estimate: Estimate) -> str:
    return bounds_cell(estimate, Format(), Format(), is_known=not math.isnan(estimate.low))


def figure_of(estimate: Estimate, digits: int = 3) -> str:
    """The estimate's value, or the words that say why it has none."""
    return unreached_cell(estimate) or unless_uncertain(number(estimate.value, digits), estimate)


def with_interval(estimate: Estimate | None, digits: int = 3) -> str:
    return "not run" if estimate is None else inline(figure_of(estimate, digits), interval(estimate, digits))


def percent(value: float, digits: int = 2) -> str:
    return number_cell(value, Format(_decimals(100 * value, digits), 100, " %"))


def percent_interval(estimate: Estimate, digits: int = 2) -> str:
    return _interval(estimate, digits, 100, " %")


def estimate_cells(estimate: Estimate | None, digits: int = 3) -> tuple[str, str, str]:
    """The figure, its interval and its number of replicates."""
    return (figure_of(estimate, digits), interval(estimate, digits), str(estimate.n)) if estimate else NO_ESTIMATE


def share_cells(share: Estimate | None) -> tuple[str, str, str]:
    """The share in per cent, its interval and its number of replicates."""
    return (percent(share.value), percent_interval(share), str(share.n)) if share else NO_ESTIMATE


def inline_cell(estimate: Estimate | None, digits: int = 3, scale: float = 1.0) -> str:
    return with_interval(estimate.scaled(scale), digits) if estimate else NOTHING


def tenths(value: float) -> str:
    return number_cell(value, Format(decimals=1))


def hundredths_with_interval(estimate: Estimate) -> str:
    form = Format(decimals=2)
    bounds = bounds_cell(estimate, form, form, is_known=not math.isnan(estimate.low))
    return inline(unreached_cell(estimate) or number_cell(estimate.value, form), bounds)


def milliseconds(seconds: float, digits: int = 3) -> str:
    return number(1e3 * seconds, digits)


def seconds(value: float) -> str:
    return number(value, 3) + " s"


def size(value: float) -> str:
    """Bytes in decimal units."""
    for unit, scale in (("GB", 1e9), ("MB", 1e6), ("kB", 1e3)):
        if value >= scale:
            return f"{number(value / scale)} {unit}"
    return f"{value:.0f} B"


def _censored_format(value: float, limit: float) -> Format:
    return Format(_decimals(limit if math.isinf(value) else value, 3), limit=limit)


def censored(value: float, limit: float) -> str:
    """Steps or seconds that a run may not have reached within its limit."""
    return number_cell(value, _censored_format(value, limit))


def censored_interval(estimate: Estimate, limit: float) -> str:
    low = _censored_format(estimate.low, limit)
    high = _censored_format(estimate.high, limit)
    return bounds_cell(estimate, low, high, is_known=math.isfinite(estimate.low))


def time_text(seconds: float) -> str:
    for unit in ("s", "ms", "us"):
        if seconds >= SECONDS[unit]:
            return f"{number(seconds / SECONDS[unit])} {unit}"
    return f"{number(seconds / SECONDS['ns'])} ns"


def rate_text(value: float, unit: str) -> str:
    for scale, prefix in _PREFIXES:
        if value >= scale:
            return f"{number(value / scale)} {prefix} {unit}"
    return f"{number(value)} {unit}"
