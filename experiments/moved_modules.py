"""Keeps the modules of earlier releases importable with all their names, and runnable with `python -m`.

A module that has moved is listed below. What only earlier programs call of a module plots/PATH.py lies in
plots/released/PATH.py, which adds its names to that module, or stands in for it if nothing else is left of it.
Every study's module also keeps `blocks` and `judge`, from plots/released/studies/__init__.py.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from functools import partial
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

_ROOT = Path(__file__).resolve().parents[1]
_MOVED_PACKAGES = {"plots.comparing": "plots.estimates", "plots.standard": "plots.pages.standard"}

MOVED = {
    "benchmarks.regress.machine_load": "prl.machine_load",
    "benchmarks.targets.interleave": "prl.interleave",
    "experiments.build": "experiments.machine.build",
    "experiments.calibration": "experiments.costs.calibration",
    "experiments.cell": "experiments.released.cell",
    "experiments.codec_costs": "experiments.programs.codec_costs",
    "experiments.configuration": "experiments.planning.configuration",
    "experiments.core_distance": "prl.core_distance",
    "experiments.definitions": "experiments.criteria.definitions",
    "experiments.documents": "experiments.criteria.documents",
    "experiments.estimate": "experiments.planning.estimate",
    "experiments.execution": "experiments.running.execution",
    "experiments.freshness": "experiments.running.freshness",
    "experiments.gossip_mixing": "experiments.programs.gossip_mixing",
    "experiments.gpu": "experiments.machine.gpu",
    "experiments.kill_workers": "experiments.programs.kill_workers",
    "experiments.launcher": "prl.launcher",
    "experiments.model_search": "experiments.programs.model_search",
    "experiments.optimum": "experiments.running.optimum",
    "experiments.plan": "experiments.released.plan",
    "experiments.policy_evaluations": "experiments.programs.policy_evaluations",
    "experiments.profile": "experiments.planning.profile",
    "experiments.progress": "experiments.running.progress",
    "experiments.reinforce": "experiments.released.reinforce",
    "experiments.reinforce_cost": "experiments.costs.reinforce_cost",
    "experiments.row_tables": "prl.row_tables",
    "experiments.rules": "experiments.released.rules",
    "experiments.running.copies": "prl.measuring.copies",
    "experiments.running.turn_taking": "prl.measuring.turn_taking",
    "experiments.runs": "experiments.planning.runs",
    "experiments.software": "experiments.machine.software",
    "experiments.study": "experiments.planning.study",
    "experiments.tabular": "experiments.released.tabular",
    "experiments.task": "experiments.planning.task",
    "experiments.worker_counts": "experiments.planning.worker_counts",
    "plots.amdahl": "plots.studies.ppo.amdahl",
    "plots.amendments": "plots.verdicts.amendments",
    "plots.archive": "plots.records.archive",
    "plots.audit": "plots.studies.ppo.audit",
    "plots.benchmark_history": "benchmarks.regress.history_figure",
    "plots.benchmark_shares": "benchmarks.limits.share_figure",
    "plots.bits": "plots.studies.ppo.bits",
    "plots.blocks": "plots.render.blocks",
    "plots.claims": "plots.studies.ppo.claims",
    "plots.communication_tables": "plots.studies.ppo.communication_tables",
    "plots.controls": "plots.verdicts.controls",
    "plots.convergence_tables": "plots.studies.ppo.convergence_tables",
    "plots.drawing": "plots.figures.drawing",
    "plots.evidence": "plots.verdicts.evidence",
    "plots.exchanges": "plots.studies.simulated_scaling.exchanges",
    "plots.formats": "plots.render.formats",
    "plots.host_column": "plots.tables.host_column",
    "plots.hosts": "plots.studies.hosts.link",
    "plots.html": "plots.render.html",
    "plots.lazy_record": "plots.records.lazy_record",
    "plots.learning": "plots.studies.ppo.learning",
    "plots.learning_figures": "plots.studies.ppo.learning_figures",
    "plots.manual": "plots.pages.manual",
    "plots.markdown": "plots.render.markdown",
    "plots.material": "plots.verdicts.material",
    "plots.method": "plots.records.method",
    "plots.pages.released": "plots.released.report",
    "plots.precision": "plots.studies.workers.precision",
    "plots.rankings": "plots.studies.whole_training.rankings",
    "plots.reinforce": "plots.studies.reinforce.runs",
    "plots.reinforce_claims": "plots.studies.reinforce.claims",
    "plots.reinforce_figures": "plots.studies.reinforce.figures",
    "plots.reinforce_section": "plots.studies.reinforce.section",
    "plots.reinforce_tables": "plots.studies.reinforce.tables",
    "plots.render.compact_svg": "plots.figures.compact_svg",
    "plots.render.drawing": "plots.figures.drawing",
    "plots.render.fitting": "plots.figures.fitting",
    "plots.render.interval_figure": "plots.figures.interval_figure",
    "plots.render.user_style": "plots.figures.user_style",
    "plots.report_options": "plots.pages.report_options",
    "plots.rules": "plots.verdicts.rules",
    "plots.rules_claims": "plots.studies.rules.claims",
    "plots.rules_figures": "plots.studies.rules.figures",
    "plots.rules_section": "plots.studies.rules.section",
    "plots.rules_tables": "plots.studies.rules.tables",
    "plots.settings": "plots.pages.settings",
    "plots.simulation": "plots.studies.simulated_scaling.simulation",
    "plots.speed_tables": "plots.studies.ppo.speed_tables",
    "plots.statistics": "prl.statistics",
    "plots.studies.communication_meetings": "plots.studies.communication.meetings",
    "plots.studies.gossip_figures": "plots.studies.gossip.figures",
    "plots.studies.gossip_mixing": "plots.studies.gossip.mixing",
    "plots.studies.gossip_pairs": "plots.studies.gossip.pairs",
    "plots.studies.gossip_traffic": "plots.studies.gossip.traffic",
    "plots.studies.hosts_codecs": "plots.studies.hosts.codecs",
    "plots.studies.hosts_scaling": "plots.studies.hosts.scaling",
    "plots.studies.parameter_servers_figures": "plots.studies.parameter_servers.figures",
    "plots.studies.parameter_servers_networks": "plots.studies.parameter_servers.networks",
    "plots.studies.parameter_servers_quantities": "plots.studies.parameter_servers.quantities",
    "plots.studies.parameter_servers_tables": "plots.studies.parameter_servers.tables",
    "plots.studies.schedules_figures": "plots.studies.schedules.figures",
    "plots.studies.simulated_checks": "plots.studies.simulated_scaling.checks",
    "plots.studies.task_parallelism_figures": "plots.studies.task_parallelism.figures",
    "plots.studies.three_ways_figures": "plots.studies.three_ways.figures",
    "plots.subjects": "plots.studies.ppo.subjects",
    "plots.summary": "plots.verdicts.summary",
    "plots.tabular": "plots.studies.tabular.runs",
    "plots.tabular_claims": "plots.studies.tabular.claims",
    "plots.tabular_tables": "plots.studies.tabular.tables",
    "plots.terminal": "plots.render.terminal",
    "plots.timing": "plots.studies.ppo.timing",
    "plots.timing_figures": "plots.studies.ppo.timing_figures",
    "plots.verdict_data": "plots.verdicts.export",
    "plots.what_pays": "plots.studies.workers.what_pays",
}


def has_source(module: str) -> bool:
    """Whether a file of the tree holds the module under this very name."""
    path = _ROOT.joinpath(*module.split("."))
    return (path / "__init__.py").is_file() or path.with_name(f"{path.name}.py").is_file()


def _released_part(module: str) -> str:
    """The name of the module's counterpart in plots/released/, or '' if it has none."""
    counterpart = module.replace("plots.", "plots.released.", 1)
    return counterpart if module.startswith("plots.") and has_source(counterpart) else ""


def _is_study(module: str) -> bool:
    return module.rpartition(".")[0] == "plots.studies" and has_source(module)


def _released_names(module: str) -> dict[str, Any]:
    names = {}
    if _is_study(module):
        names = {name: getattr(import_module("plots.released.studies"), name) for name in ("blocks", "judge")}
    if counterpart := _released_part(module):
        names |= vars(import_module(counterpart))
    return names


def _new_name(module: str) -> str:
    """The name under which the module lives today, or '' if that is its own."""
    if module in MOVED:
        return MOVED[module]
    for old, new in _MOVED_PACKAGES.items():
        moved = new + module.removeprefix(old)
        if f"{module}.".startswith(f"{old}.") and (has_source(moved) or _released_part(moved)):
            return moved
    counterpart = _released_part(module)
    return counterpart if counterpart and not has_source(module) else ""


def _released_attribute(module: ModuleType, name: str) -> Any:
    """The `__getattr__` of a module with a released part, which is imported only when a name is missing."""
    is_submodule = has_source(f"{module.__name__}.{name}") or _new_name(f"{module.__name__}.{name}")
    if name == "__all__" or not (name.startswith("_") or is_submodule):
        released = _released_names(module.__name__)
        if name == "__all__":
            return [key for key in vars(module) | released if not key.startswith("_")]
        if name in released:
            return released[name]
    raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")


class _WithReleasedPart(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        vars(module)["__getattr__"] = partial(_released_attribute, module)


class MovedModules(MetaPathFinder, Loader):
    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if _new_name(name):
            return ModuleSpec(name, self, origin=name)
        if (_released_part(name) or _is_study(name)) and (spec := PathFinder.find_spec(name, path)):
            spec.loader = _WithReleasedPart(name, str(spec.origin))
            return spec
        return None

    def exec_module(self, module: ModuleType) -> None:
        # Both names are one module, so a class or a patched attribute is the same under either.
        sys.modules[module.__name__] = import_module(_new_name(module.__name__))

    def get_code(self, name: str) -> CodeType:
        """What `python -m` runs."""
        source = f"import runpy; runpy.run_module({_new_name(name)!r}, run_name='__main__', alter_sys=True)"
        return compile(source, name, "exec")
