"""Numbers and estimates with their format. They stay numbers until a page, a CSV file or a terminal writes them."""

from __future__ import annotations

import math
from dataclasses import dataclass

from prl.statistics import Estimate

NOTHING = "\N{EN DASH}"
_IMPLAUSIBLE_FACTOR = 1000
_SIZES = (("GB", 1e9), ("MB", 1e6), ("kB", 1e3))
_DURATIONS = (("s", 1.0), ("ms", 1e-3), ("us", 1e-6))

Value = float | Estimate | None


def is_unreached(estimate: Estimate) -> bool:
    """Whether half or more of the seeds of either side missed the target."""
    return bool(getattr(estimate, "unreached", ()))


def says_nothing(estimate: Estimate) -> bool:
    """Whether the interval excludes no plausible value, as [0, ∞] and [0.0001, 5000] do for a ratio."""
    has_no_low = estimate.low == -math.inf or 0 <= estimate.low < 1 / _IMPLAUSIBLE_FACTOR
    has_no_high = estimate.high == math.inf or estimate.high > _IMPLAUSIBLE_FACTOR * max(1, estimate.value)
    return has_no_low and has_no_high and not is_unreached(estimate)


@dataclass(frozen=True)
class Number:
    """A value with its format. Make it with the functions below, which take None for a value that is missing."""

    value: float
    estimate: Estimate | None = None
    digits: int = 3  # significant ones, unless `decimals` is given
    decimals: int | None = None
    scale: float = 1.0
    unit: str = ""  # follows the scaled value
    shows_interval: bool = True
    counts_seeds: bool = False  # whether a share is written as "9 of 10"

    def __bool__(self) -> bool:
        return not math.isnan(self.value)

    @property
    def has_interval(self) -> bool:
        estimate = self.estimate
        return bool(self.shows_interval and estimate and not math.isnan(estimate.low) and not is_unreached(estimate))

    @property
    def _is_whole_count(self) -> bool:
        """Whether it is a count, and all that it shows is whole. A mean of counts may not be."""
        if self.estimate is None or not getattr(self.estimate, "is_count", False):
            return False
        shown = [self.value, self.estimate.low, self.estimate.high] if self.has_interval else [self.value]
        return all(round(float(self.scale * figure), 9).is_integer() for figure in shown)

    @property
    def _decimals(self) -> int:
        """The decimals of the value and its interval. They follow the interval's width where that is the larger."""
        if self.decimals is not None:
            return self.decimals
        if self._is_whole_count:
            return 0
        sizes = [self.value]
        if estimate := self.estimate:
            reach = min(estimate.value - estimate.low, estimate.high - estimate.value)
            sizes = [reach if reach > abs(self.value) else self.value, self.value, estimate.high, estimate.low]
        for figure in sizes:
            if figure and math.isfinite(figure):
                return max(0, self.digits - 1 - math.floor(math.log10(abs(self.scale * figure))))
        return 0

    def rounded(self, figure: float, separator: str = "") -> str:
        """The value or an end of its interval, scaled and without the unit. `separator` stands between thousands."""
        return f"{self.scale * figure:z{separator}.{self._decimals}f}"

    def _written(self, figure: float) -> str:
        if math.isnan(figure):
            return NOTHING
        if math.isfinite(figure):
            return self.rounded(figure, ",")
        limit = getattr(self.estimate, "limit", None)
        if figure > 0 and limit is not None and math.isfinite(limit):
            return f"> {Number(limit, None, self.digits, self.decimals, self.scale)}"
        return "∞" if figure > 0 else "-∞"

    @property
    def _words(self) -> str:
        """What stands in place of a value that must not be read as a result, or ''."""
        estimate = self.estimate
        if estimate is None:
            return ""
        if self.counts_seeds:
            return f"{round(estimate.value * estimate.n)} of {estimate.n}"
        unreached = getattr(estimate, "unreached", ())
        if unreached and getattr(estimate, "limit", None) is None:
            return "not reached" if "subject" in unreached else "not reached by the baseline"
        return "too uncertain" if says_nothing(estimate) else ""

    @property
    def _suffix(self) -> str:
        return f" {self.unit}" if self.unit and self else ""

    @property
    def figure(self) -> str:
        """The value with its unit."""
        return self._words or self._written(self.value) + self._suffix

    @property
    def bounds(self) -> str:
        """The interval with its unit, or '' if none is shown."""
        if not self.has_interval or self._words or self.estimate is None:
            return ""
        return f"[{self._written(self.estimate.low)}, {self._written(self.estimate.high)}]{self._suffix}"

    @property
    def caveat(self) -> str:
        """What follows the interval, such as ' (rough)'. A failed check is named even without an interval."""
        has_faults = bool(getattr(self.estimate, "faults", ()))
        if self.estimate and (self.bounds or has_faults):
            return self.estimate.caveat
        return ""

    @property
    def without_caveat(self) -> str:
        return f"{self._written(self.value)} {self.bounds}" if self.bounds else self.figure

    def __str__(self) -> str:
        return self.without_caveat + self.caveat

    def __format__(self, layout: str) -> str:
        return format(str(self), layout)


def _plain(value: Value) -> float:
    if isinstance(value, Estimate):
        return value.value
    return math.nan if value is None else float(value)


def _estimate(value: Value) -> Estimate | None:
    return value if isinstance(value, Estimate) else None


def number(value: Value, digits: int = 3, scale: float = 1.0, unit: str = "", interval: bool = True) -> Number:
    """With so many significant digits, thousands separated, and never an exponent."""
    return Number(_plain(value), _estimate(value), digits, None, scale, unit, interval)


def fixed(value: Value, decimals: int, scale: float = 1.0, unit: str = "", interval: bool = True) -> Number:
    return Number(_plain(value), _estimate(value), 0, decimals, scale, unit, interval)


def whole(value: Value, interval: bool = True) -> Number:
    return fixed(value, 0, interval=interval)


def percent(value: Value, digits: int = 2, interval: bool = True) -> Number:
    return number(value, digits, 100, "%", interval)


def seeds(share: Estimate | None) -> Number:
    """A share of seeds as a count, such as 9 of 10."""
    return Number(_plain(share), share, shows_interval=False, counts_seeds=True)


def size(value: Value, interval: bool = False) -> Number:
    """Bytes in the decimal unit that suits them."""
    for unit, factor in _SIZES:
        if _plain(value) >= factor:
            return number(value, 3, 1 / factor, unit, interval)
    return fixed(value, 0, unit="B", interval=interval)


def duration(seconds: Value, interval: bool = True) -> Number:
    """Seconds in the unit that suits them."""
    for unit, factor in _DURATIONS:
        if _plain(seconds) >= factor:
            return number(seconds, 3, 1 / factor, unit, interval)
    return number(seconds, 3, 1e9, "ns", interval)


def as_number(value: float | Estimate | Number) -> Number:
    """The usual format: an integer in full, and anything else with three digits."""
    if isinstance(value, Number):
        return value
    return whole(value) if isinstance(value, int) else number(value)
