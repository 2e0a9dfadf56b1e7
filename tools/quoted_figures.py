"""Measured figures in hand-written Markdown. Each is a link, whose definition names its estimate:

    Two threads were [1.5][threads] times as fast.

    [threads]: results/reference/default/studies/workers.md "workers.speedup:threads-2/serial, from 1.2 to 2"

The target is a page that is made from the stored run with the estimate.
The sentence is true while the estimate stays in the range.
A figure keeps the decimals that it is written with, and one that ends in % is a share.
A quotient such as A / (B + C) / 1000 may stand in the place of one estimate.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable

from prl.report.estimates.measured import Measured

# Finds an estimate by the linked page's path in the repository, and by its id.
Lookup = Callable[[str, str], Measured | None]

_QUOTE = re.compile(r"\[-?[\d,]+(?:\.(?P<decimals>\d+))?(?P<percent> %)?\]\[(?P<label>[\w-]+)\]")
_DEFINITION = re.compile(r'^\[([\w-]+)\]: (?:\.\./)?(\S+) "(.+), from (-?[\d.]+) to (-?[\d.]+)"$', re.MULTILINE)
_NOT_RESULTS = re.compile(r"<!-- not results: (.*?) -->", re.DOTALL)
# Generated parts, comments, code, the targets of links and the numbers of a list.
_NOT_PROSE = re.compile(r"<!-- \w+: \w+ -->.*?<!-- end -->|<!--.*?-->|```.*?```|`.*?`|\]\(.*?\)|\n\d\. ", re.DOTALL)
_NUMBER_WORD = "(?:two|three|four|five|six|seven|eight|nine|ten|twenty|fifty|hundred|thousand)"
# A number that is no part of a name such as Pendulum-v1 or C++20, or a factor or a share in words.
_FIGURE = re.compile(
    r"(?:(?<![\w.])|(?<=\bx))(?<!\+\+)(?<!\w-)\d+(?:[.,]\d+)*"
    rf"|\b(?:twice|half|halves|doubles|triples|a (?:third|quarter|tenth)|{_NUMBER_WORD}(?: times|fold| per cent))\b",
    re.IGNORECASE,
)


def _term(lookup: Lookup, page: str, name: str) -> float:
    if re.fullmatch(r"[\d.]+", name):
        return float(name)
    estimate = lookup(page, name)
    if estimate is None:
        raise ValueError(f"the run of {page} has no estimate {name}")
    # Workers that share cores distort a timing, but not the steps, returns or bytes of a synchronous run.
    is_distorted = estimate.oversubscribed and estimate.depends_on not in ("seed", "machine")
    if estimate.faults or is_distorted:
        raise ValueError(f"{name} failed a check or was oversubscribed, so no sentence may rest on it")
    return estimate.value


def _value(lookup: Lookup, page: str, formula: str, low: str, high: str) -> float:
    sums = []
    for terms in formula.split(" / "):
        sums.append(sum(_term(lookup, page, name) for name in terms.strip("()").split(" + ")))
    value = sums[0] / math.prod(sums[1:])
    if not float(low) <= value <= float(high):
        raise ValueError(f"{formula} is {value:.3g}, but its sentence holds only from {low} to {high}")
    return value


def with_current_figures(text: str, lookup: Lookup) -> str:
    """Updates each quoted figure. Raises ValueError if one has no estimate, or has left its sentence's range."""
    values = {label: _value(lookup, *definition) for label, *definition in _DEFINITION.findall(text)}

    def current(quote: re.Match[str]) -> str:
        label = quote["label"]
        if label not in values:
            raise ValueError(f'{quote[0]} lacks a line such as [{label}]: PAGE "ESTIMATE, from 1.2 to 2"')
        decimals = len(quote["decimals"] or "")
        if quote["percent"]:
            return f"[{100 * values[label]:.{decimals}f} %][{label}]"
        return f"[{values[label]:,.{decimals}f}][{label}]"

    return _QUOTE.sub(current, text)


def figures_without_estimate(text: str) -> list[str]:
    """The figures of the prose that are neither such links nor listed in <!-- not results: Debian 12; 95 % -->."""
    prose = text
    for pattern in (_DEFINITION, _QUOTE, _NOT_PROSE):
        prose = pattern.sub(" ", prose)
    prose = " ".join(prose.split())
    for phrases in _NOT_RESULTS.findall(text):
        for phrase in phrases.split(";"):
            words = re.escape(" ".join(phrase.split()))
            prose = re.sub(rf"(?<![\w.]){words}(?!\w)", " ", prose)
    return _FIGURE.findall(prose)
