"""The studies that a results folder stores in its plan."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from prl.study.planning.comparison import Declaration, declarations_of
from prl.study.planning.study import Study, stored_study


def _planned_comparisons(plan: dict[str, Any], study: str) -> Iterator[Declaration]:
    for stored in plan.get("comparisons", ()):
        if stored.get("study") == study:
            entry = dict(stored, prefix="", id=str(stored.get("id", "")).removeprefix(f"{study}."))
            del entry["study"]
            yield from declarations_of(study, entry)


def studies_in(plan: dict[str, Any]) -> dict[str, Study]:
    """The plan's studies by name, in the order of their pages. Raises ValueError for one that is malformed."""
    studies = []
    for name, entry in plan["studies"].items():
        if not re.fullmatch(r"[\w-]+", name):
            raise ValueError(f"plan.json: {name!r} cannot be a study's name, since files are named after it")
        study = stored_study(name, entry.get("source", ""), outside=not entry.get("built_in"))
        if not entry.get("built_in"):
            comparisons = tuple(_planned_comparisons(plan, name))
            study = replace(study, comparisons=comparisons, left_out=tuple(entry.get("left_out", ())))
        studies.append(study)
    return {study.name: study for study in sorted(studies, key=lambda study: (study.order, study.name))}
