"""What a built-in study's file says of its page, under [page]. experiments/studies/README.md has the keys."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any

MOST_FINDINGS = 3


@dataclass(frozen=True)
class Fold:
    """A collapsible section of the page."""

    title: str
    text: str = ""
    criteria: Sequence[str] = ()  # the ids of experiments whose criterion it states
    shows: Sequence[str] = ()  # the ids of tables and the names of figures


@dataclass(frozen=True)
class Outline:
    question: str = ""
    findings: Sequence[str] = ()
    figure: str = ""
    table: str = ""
    method: Sequence[str] = ()
    folds: Sequence[Fold] = ()
    omits: Sequence[str] = ()  # patterns of the standard tables and figures that are saved but not shown
    also_open: Sequence[str] = ()  # the further tables and figures that are not collapsed

    def omitted(self, name: str) -> bool:
        return any(fnmatchcase(name, pattern) for pattern in self.omits)


def outline_of(data: Mapping[str, Any]) -> Outline | None:
    """The outline in a study's parsed file, or None if it has no [page]. Raises ValueError."""
    if "page" not in data:
        return None
    keys = dict(data["page"])
    if len(keys.get("findings", ())) > MOST_FINDINGS:
        raise ValueError(f"page.findings: a page has at most {MOST_FINDINGS} sentences with figures")
    folds = tuple(Fold(**entry) for entry in keys.pop("fold", ()))
    return Outline(question=data.get("question", ""), folds=folds, **keys)
