"""Finds the comparisons and tables that are declared for a set of records.

Those of built-in studies come from the repository's study files, and those of other studies from plan.json.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from prl.study.planning.comparison import Declaration, declarations_of
from prl.study.planning.own_functions import permitted_for
from prl.study.planning.study import built_in_studies as built_in_studies
from prl.study.planning.study import stored_tables, studies_of_plan
from prl.study.planning.table import DeclaredTable

_read: ContextVar[set[str] | None] = ContextVar("comparisons_read", default=None)


def _stored_declarations(plan: dict[str, Any]) -> list[Declaration]:
    found: list[Declaration] = []
    for stored in plan.get("comparisons", ()):
        study = stored.get("study", "")
        if study in built_in_studies() and study not in plan.get("studies", ()):
            continue
        # A plan is untrusted data, so no function that it names is ever imported.
        if not any(":" in str(stored.get(key)) for key in ("quantity", "bound", "only_if")):
            entry = dict(stored, prefix="", id=str(stored.get("id", "")).removeprefix(f"{study}."))
            entry.pop("study", None)
            found += declarations_of(study, entry)
        elif own := permitted_for(stored):
            found.append(own)
    return found


def declarations(plan: dict[str, Any]) -> list[Declaration]:
    """Every [[comparison]] of the plan's studies. Raises ValueError for a stored one that is malformed."""
    studies = [study for name, study in studies_of_plan(plan).items() if name not in plan.get("studies", ())]
    return [declaration for study in studies for declaration in study.comparisons] + _stored_declarations(plan)


def comparisons_named(plan: dict[str, Any], comparison: str) -> list[Declaration]:
    study = comparison.partition(".")[0]
    if study in built_in_studies() and study not in plan.get("studies", ()):
        candidates = list(studies_of_plan(plan)[study].comparisons)
    else:
        candidates = _stored_declarations(plan)
    return [declaration for declaration in candidates if declaration.id == comparison]


def built_in_table(study: str, table: str) -> DeclaredTable:
    return next(view for view in built_in_studies()[study].views if view.id == table)


def declared_tables(plan: dict[str, Any]) -> list[DeclaredTable]:
    """Every [[table]] of the plan's studies."""
    stored = plan.get("studies", {})
    tables = [table for name, study in studies_of_plan(plan).items() if name not in stored for table in study.views]
    for name, entry in stored.items():
        tables += stored_tables(name, entry.get("source", ""))
    return tables


@contextmanager
def comparisons_read() -> Iterator[set[str]]:
    """Yields a set that collects the ids of the comparisons read in the block, for experiments/freeze.py."""
    ids: set[str] = set()
    token = _read.set(ids)
    try:
        yield ids
    finally:
        _read.reset(token)


def note_read(comparison: str) -> None:
    ids = _read.get()
    if ids is not None:
        ids.add(comparison)
