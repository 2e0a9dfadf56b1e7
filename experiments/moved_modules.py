"""Keeps the module names of earlier releases importable, and runnable with `python -m`."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType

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
    "experiments.runs": "experiments.planning.runs",
    "experiments.software": "experiments.machine.software",
    "experiments.study": "experiments.planning.study",
    "experiments.tabular": "experiments.released.tabular",
    "experiments.task": "experiments.planning.task",
    "experiments.worker_counts": "experiments.planning.worker_counts",
    "plots.amdahl": "plots.studies.ppo.amdahl",
    "plots.audit": "plots.studies.ppo.audit",
    "plots.benchmark_history": "benchmarks.regress.history_figure",
    "plots.benchmark_shares": "benchmarks.limits.share_figure",
    "plots.bits": "plots.studies.ppo.bits",
    "plots.blocks": "plots.render.blocks",
    "plots.claims": "plots.studies.ppo.claims",
    "plots.communication_tables": "plots.studies.ppo.communication_tables",
    "plots.convergence_tables": "plots.studies.ppo.convergence_tables",
    "plots.drawing": "plots.render.drawing",
    "plots.formats": "plots.render.formats",
    "plots.html": "plots.render.html",
    "plots.learning_figures": "plots.studies.ppo.learning_figures",
    "plots.markdown": "plots.render.markdown",
    "plots.reinforce": "plots.studies.reinforce.runs",
    "plots.reinforce_claims": "plots.studies.reinforce.claims",
    "plots.reinforce_figures": "plots.studies.reinforce.figures",
    "plots.reinforce_section": "plots.studies.reinforce.section",
    "plots.reinforce_tables": "plots.studies.reinforce.tables",
    "plots.rules_claims": "plots.studies.rules.claims",
    "plots.rules_figures": "plots.studies.rules.figures",
    "plots.rules_section": "plots.studies.rules.section",
    "plots.rules_tables": "plots.studies.rules.tables",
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
    "plots.studies.task_parallelism_figures": "plots.studies.task_parallelism.figures",
    "plots.studies.three_ways_figures": "plots.studies.three_ways.figures",
    "plots.tabular_claims": "plots.studies.tabular.claims",
    "plots.tabular_tables": "plots.studies.tabular.tables",
    "plots.terminal": "plots.render.terminal",
    "plots.timing_figures": "plots.studies.ppo.timing_figures",
}


class MovedModules(MetaPathFinder, Loader):
    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        return ModuleSpec(name, self, origin=name) if name in MOVED else None

    def exec_module(self, module: ModuleType) -> None:
        # Both names are one module, so a class or a patched attribute is the same under either.
        sys.modules[module.__name__] = import_module(MOVED[module.__name__])

    def get_code(self, name: str) -> CodeType:
        """What `python -m` runs."""
        source = f"import runpy; runpy.run_module({MOVED[name]!r}, run_name='__main__', alter_sys=True)"
        return compile(source, name, "exec")
