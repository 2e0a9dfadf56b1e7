"""Upgrades the plan of an older results folder, in memory. No other file knows the older layouts."""

from __future__ import annotations

from typing import Any

from prl.study.planning.study import built_in_studies

Plan = dict[str, Any]


def _name_studies(plan: Plan) -> None:
    """Plans of the first release do not say to which study a configuration belongs."""
    families = {cell.name.partition(".")[0]: name for name, study in built_in_studies().items() for cell in study.cells}
    for name, cell in plan["cells"].items():
        family = name.partition(".")[0]
        cell.setdefault("study", families.get(family, family))


def _add_sources(plan: Plan) -> None:
    """Version 1 stores only users' studies."""
    planned = {cell["study"] for cell in plan["cells"].values()} & set(plan.get("only_studies") or built_in_studies())
    stored = plan.setdefault("studies", {})
    for name, study in built_in_studies().items():
        if name in planned and name not in stored:
            stored[name] = {"source": study.source, "built_in": True}


def migrated(plan: Plan) -> Plan:
    _name_studies(plan)
    _add_sources(plan)
    return plan
