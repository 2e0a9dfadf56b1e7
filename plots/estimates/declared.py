"""The comparisons that apply to a set of records.

Today's study files apply to all records, so plans that store no comparisons need none. Those that a plan stores add the
studies whose files are not here.
"""

from __future__ import annotations

from functools import cache
from typing import Any

from experiments.planning.comparison import Declaration, declarations_of
from experiments.planning.study import load_studies


@cache
def _of_study_files() -> dict[str, tuple[Declaration, ...]]:
    return {study.name: study.comparisons for study in load_studies()}


def declarations(plan: dict[str, Any]) -> list[Declaration]:
    """Raises ValueError for a stored one that is malformed."""
    by_study = {name: found for name, found in _of_study_files().items() if name not in plan.get("studies", ())}
    found = [declaration for declared in by_study.values() for declaration in declared]
    for stored in plan.get("comparisons", ()):
        entry = dict(stored, prefix="")
        study = entry.pop("study", "")
        # A plan is data from anywhere, so no function that it names is ever imported.
        names_code = any(":" in str(entry.get(key)) for key in ("quantity", "bound", "only_if"))
        if study not in by_study and not names_code:
            entry["id"] = str(entry.get("id", "")).removeprefix(f"{study}.")
            found += declarations_of(study, entry)
    return found
