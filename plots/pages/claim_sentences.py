"""States a claim's measurement in a sentence of claim_sentences.toml."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

from plots.render.cells import Bounds
from plots.verdicts.evidence import Evidence

_SENTENCES = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
IN_FULL: list[str] = _SENTENCES["in_full"]
FINDINGS: dict[str, list[str]] = _SENTENCES["findings"]
INSTEAD: dict[str, list[str]] = _SENTENCES["instead"]


def reworded(remark: str) -> str:
    """A judge's remark in the words of the pages."""
    for pattern, words in _SENTENCES["remarks"].items():
        remark = re.sub(pattern, words, remark)
    return remark


def measurement_sentence(claim: str, row: Evidence) -> str:
    """A row without a number, or without a sentence of its own, is stated in its own words."""
    quantity = row.what.partition("; ")[0]
    is_exact = isinstance(row.bounds, Bounds) and set(row.bounds.ends) == {row.measured}
    figure = f"**{row.measured if is_exact else row.figure}**"
    for pattern, sentence in _SENTENCES.get(claim, {}).items():
        found = re.fullmatch(pattern, f"{row.where}: {quantity}")
        if found and re.search(r"\d", row.figure):
            terms = [_SENTENCES["terms"].get(group, group) for group in found.groups()]
            return str(sentence).format(*terms, figure=figure, points=figure.replace(" %", ""))
    return f"For '{quantity}' ({row.where}), the result was {figure}."
