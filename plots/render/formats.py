"""Figures as text."""

from __future__ import annotations

import math

from plots.estimates.measured import faults_of
from prl.statistics import Estimate

NOTHING = "–"
SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0}
_PREFIXES = ((1e9, "G"), (1e6, "M"), (1e3, "k"))


class Bounds(str):
    """An interval as text that keeps its estimate, so that no export has to read rounded figures."""

    estimate: Estimate


def _bounds(text: str, estimate: Estimate) -> Bounds:
    if text == NOTHING and faults_of(estimate):
        text = f"[{NOTHING}, {NOTHING}]{estimate.caveat}"
    bounds = Bounds(text)
    bounds.estimate = estimate
    return bounds


def _decimals(value: float, digits: int) -> int:
    if value == 0 or not math.isfinite(value):
        return 0
    return max(0, digits - 1 - math.floor(math.log10(abs(value))))


def _fixed(value: float, decimals: int) -> str:
    if math.isnan(value):
        return NOTHING
    if math.isinf(value):
        return "∞" if value > 0 else "-∞"
    return f"{value:,.{decimals}f}"


def number(value: float, digits: int = 3) -> str:
    """`digits` significant ones, thousands separated, never an exponent."""
    return _fixed(value, _decimals(value, digits))


def whole(value: float) -> str:
    return NOTHING if math.isnan(value) else f"{value:,.0f}"


def interval(estimate: Estimate, digits: int = 3) -> str:
    """With as many decimals as the value has. A value of 0 or infinity has none, so then the larger end decides."""
    if math.isnan(estimate.low):
        return _bounds(NOTHING, estimate)
    scale = estimate.value
    if scale == 0 or not math.isfinite(scale):
        scale = max((abs(end) for end in (estimate.low, estimate.high) if math.isfinite(end)), default=0.0)
    decimals = _decimals(scale, digits)
    return _bounds(f"[{_fixed(estimate.low, decimals)}, {_fixed(estimate.high, decimals)}]{estimate.caveat}", estimate)


def inline(figure: str, bounds: str) -> str:
    """A figure and its interval in one cell, for a table's `with_intervals`."""
    return figure if bounds == NOTHING else f"{figure} {bounds}"


def percent(value: float, digits: int = 2) -> str:
    return f"{number(100 * value, digits)} %"


def percent_interval(estimate: Estimate, digits: int = 2) -> str:
    bounds = interval(estimate.scaled(100), digits)
    return _bounds(bounds.replace("]", "] %"), estimate)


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


def censored(value: float, limit: float) -> str:
    """Steps or seconds that a run may not have reached within its limit."""
    return f"> {number(limit)}" if math.isinf(value) else number(value)


def censored_interval(estimate: Estimate, limit: float) -> str:
    if math.isnan(estimate.low) or math.isinf(estimate.low):
        return _bounds(NOTHING, estimate)
    return _bounds(f"[{censored(estimate.low, limit)}, {censored(estimate.high, limit)}]{estimate.caveat}", estimate)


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
