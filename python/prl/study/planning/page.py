"""What a study's file says of its page: the keys of [page] and of [[figure]]. schema.py has them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Drawn:
    """A figure or a whole table that a function makes. The function gets the study's results and the `arguments`."""

    id: str
    function: str
    text: str  # a figure's caption, or a table's title
    arguments: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Fold:
    """A collapsible section of the page."""

    title: str
    text: str = ""
    shows: Sequence[str] = ()  # the ids of tables and figures


@dataclass(frozen=True)
class Page:
    findings: Sequence[str] = ()
    shows: Sequence[str] = ()  # the ids of the tables and figures that are not collapsed
    method: Sequence[str] = ()
    folds: Sequence[Fold] = ()
    template: str = ""  # a further part of the page, in plots/templates/studies/

    @property
    def has_results(self) -> bool:
        """Whether it shows a table or a figure of the study's own."""
        return bool(self.shows or self.template or any(fold.shows for fold in self.folds))


def page_of(data: Mapping[str, Any]) -> Page | None:
    """The [page] of a study's parsed file, or None if it has none."""
    if "page" not in data:
        return None
    keys = data["page"]
    folds = [Fold(entry["title"], entry.get("text", ""), entry.get("shows", ())) for entry in keys.get("fold", ())]
    return Page(
        keys.get("findings", ()), keys.get("shows", ()), keys.get("method", ()), folds, keys.get("template", "")
    )


def drawn_of(entries: Sequence[Mapping[str, Any]], text_key: str) -> tuple[Drawn, ...]:
    """Those of the [[figure]] or [[table]] entries that name a function."""
    return tuple(
        Drawn(entry["id"], entry["function"], entry[text_key], entry.get("arguments", {}))
        for entry in entries
        if "function" in entry
    )
