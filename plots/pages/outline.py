"""What a built-in study's page opens with (outlines.toml), with the estimates filled into its sentences."""

from __future__ import annotations

import math
import re
import tomllib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from plots.estimates.measured import Measured
from plots.render.formats import inline, percent, percent_interval
from plots.studies.ppo.subjects import with_interval

PLACE = re.compile(r"\{(?P<id>[^{} ]+)(?P<percent> %)?\}")


@dataclass(frozen=True)
class Outline:
    """outlines.toml describes the fields."""

    question: str = ""
    findings: Sequence[str] = ()
    figure: str = ""
    table: str = ""
    method: Sequence[str] = ()


@cache
def outlines() -> dict[str, Outline]:
    """By study."""
    entries = tomllib.loads(Path(__file__).with_name("outlines.toml").read_text(encoding="utf-8"))
    return {study: Outline(**entry) for study, entry in entries.items()}


def findings(outline: Outline, study: str, estimates: Iterable[Measured]) -> list[str]:
    """Omits a sentence if one of its estimates is missing, is not finite, or fails a check."""
    usable = {row.id: row for row in estimates if math.isfinite(row.value) and not row.faults}

    def figure(place: re.Match[str]) -> str:
        estimate = usable[f"{study}.{place['id']}"]
        if place["percent"]:
            return inline(percent(estimate.value), percent_interval(estimate))
        return with_interval(estimate)

    sentences = []
    for template in outline.findings:
        names = [f"{study}.{place['id']}" for place in PLACE.finditer(template)]
        if not usable.keys() >= set(names):
            continue
        sentence = PLACE.sub(figure, template)
        if any(usable[name].oversubscribed and "second" in usable[name].quantity for name in names):
            sentence += " These runs had more busy workers than cores."
        if any(math.isnan(usable[name].low) for name in names):
            sentence += " There are too few runs for an interval."
        sentences.append(sentence)
    return sentences
