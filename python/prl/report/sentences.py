"""Fills the estimates into a sentence of a study file or a claim.

`{ID}` is an estimate with its interval. Words after the id choose its form, as in `{ID % value}`.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from dataclasses import replace

from prl.report import numbers
from prl.report.estimates.measured import Measured

PLACE = re.compile(r"\{(?P<id>[^{} ]+)(?P<words>(?: (?:%|seeds|whole|size|ms|value))*)\}")
_FORMS: dict[str, Callable[[Measured], numbers.Number]] = {
    "%": numbers.percent,
    "seeds": numbers.seeds,
    "whole": numbers.whole,
    "size": numbers.size,
    "ms": lambda estimate: numbers.number(estimate, scale=1e3, unit="ms"),
}


def is_quotable(estimate: Measured | None) -> bool:
    """Whether a sentence may state the estimate as a result."""
    if estimate is None or not math.isfinite(estimate.value):
        return False
    return not (estimate.faults or estimate.unreached or numbers.says_nothing(estimate))


def _written(estimate: Measured, words: list[str]) -> str:
    form = next((_FORMS[word] for word in words if word in _FORMS), numbers.number)
    found = form(estimate)
    return str(replace(found, shows_interval=False) if "value" in words else found)


def filled(sentence: str, estimate_of: Callable[[str], Measured | None]) -> str:
    """The sentence with its figures, or '' if one of them is not quotable."""
    estimates = {}
    for place in PLACE.finditer(sentence):
        estimate = estimate_of(place["id"])
        if estimate is None or not is_quotable(estimate):
            return ""
        estimates[place["id"]] = estimate
    text = PLACE.sub(lambda place: _written(estimates[place["id"]], place["words"].split()), sentence)
    remarks = []
    if any(estimate.oversubscribed and estimate.depends_on == "timing" for estimate in estimates.values()):
        remarks.append("with more busy workers than cores")
    if any(math.isnan(estimate.low) for estimate in estimates.values()):
        remarks.append("too few runs for an interval")
    return f"{text.removesuffix('.')} ({', and '.join(remarks)})." if remarks else text
