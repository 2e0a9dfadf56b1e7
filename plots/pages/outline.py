"""The findings that open a built-in study's page, with the estimates filled into their sentences."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable

from prl.study.planning.page import Outline
from prl.report.estimates.measured import Measured
from plots.render.cells import says_nothing
from plots.render.formats import inline, percent, percent_interval, with_interval

PLACE = re.compile(r"\{(?P<id>[^{} ]+)(?P<percent> %)?(?P<seeds> seeds)?\}")


def findings(outline: Outline, study: str, estimates: Iterable[Measured]) -> list[str]:
    return filled(outline.findings, f"{study}.", estimates)


def filled(templates: Iterable[str], prefix: str, estimates: Iterable[Measured]) -> list[str]:
    """Fills in the templates. Omits any whose estimate is missing, infinite, unreached, too uncertain or faulty."""
    finite = (row for row in estimates if math.isfinite(row.value))
    usable = {row.id: row for row in finite if not (row.faults or row.unreached or says_nothing(row))}

    def figure(place: re.Match[str]) -> str:
        estimate = usable[prefix + place["id"]]
        if place["seeds"]:
            return f"{round(estimate.value * estimate.n)} of {estimate.n}"
        if place["percent"]:
            return inline(percent(estimate.value), percent_interval(estimate))
        return with_interval(estimate)

    sentences = []
    for template in templates:
        names = [prefix + place["id"] for place in PLACE.finditer(template)]
        if not usable.keys() >= set(names):
            continue
        sentence = PLACE.sub(figure, template)
        if any(usable[name].oversubscribed and usable[name].depends_on == "timing" for name in names):
            sentence = f"{sentence.removesuffix('.')} (with more busy workers than cores)."
        if any(math.isnan(usable[name].low) for name in names):
            sentence = f"{sentence.removesuffix('.')} (too few runs for an interval)."
        sentences.append(sentence)
    return sentences
