"""The content of plan.json, which tells the report what was to be run and why a run is missing.

Version 2 has these fields:

    build, machine, profile    what made the runs
    python                     the version of the Python that ran the studies; plans up to 0.9.0 lack it
    studies                    each study's file as `source`; one that is `retired` has only a `title`
    comparisons                those of each study that is not `built_in`, including the standard ones
    cells, runs                the configurations with their options, and the runs with their commands and records
    unavailable, failures      why a configuration was not run, and why a run failed
    calibration, reinforce     the measurements that the emulated step costs come from
    endings                    why a comparison got no more pairs, which its interval takes into account
    stale                      the configurations whose records are an earlier run's, with its build and machine
"""

from __future__ import annotations

from dataclasses import asdict
from pathlib import Path
from typing import Any

from prl.records import PLAN_VERSION
from prl.study.costs import calibration
from prl.study.planning.omitted_values import path_from
from prl.study.planning.runs import Stage, plan_document
from prl.study.planning.study import Study
from prl.study.planning.task import Costs, Task
from prl.study.running.execution import Execution
from prl.study.running.expected_digests import ExpectedDigests, checked_runs
from prl.study.running.freshness import read_json
from prl.study.running.stored_steps import add_stored_steps


def _study_entry(study: Study, output: Path, left_out: list[str]) -> dict[str, Any]:
    """All that the report needs of a study from outside the tree."""
    file = path_from(output, study.path or output)
    return {"title": study.title, "source": study.source, "left_out": [*study.left_out, *left_out], "file": file}


def postponed_text(execution: Execution) -> str:
    if execution.first_pass_was_cut:
        return "The budget ended in the first pass, whose rows take turns and finish together. Give a larger --budget."
    return (
        f"The budget ended before {len(execution.postponed)} of the planned runs. The same command continues with them."
    )


def _add_expected_digests(document: dict[str, Any], task: Task, stages: list[Stage]) -> None:
    """Adds the expected digests to the plan, so that a stored run is compared with those of its own commit."""
    arguments = {}
    checked = {tuple(words) for study in task.studies for words in checked_runs(study, task.profile, task.build)}
    for run in (run for stage in stages for run in stage.runs):
        if task.is_quick or getattr(run.cell, "times_whole_runs", False) or run.arguments in checked:
            arguments[run.record] = run.arguments
    if not arguments:
        return
    expected = ExpectedDigests(task.build)
    for entry in document["runs"]:
        if entry["record"] in arguments:
            entry["expected"] = expected.of(arguments[entry["record"]])


def _mark_disturbed_costs(document: dict[str, Any], stages: list[Stage], costs: Costs) -> None:
    """A run's timing is only as good as the calibration of its step cost."""
    step_costs = {run.record: run.cell.option("step-cost") for stage in stages for run in stage.runs}
    for entry in document["runs"]:
        for name, programs in costs.disturbed_by.items():
            if programs and f"{{{name}}}" in step_costs[entry["record"]]:
                entry["calibration_disturbed_by"] = programs


def plan_of(task: Task, stages: list[Stage], execution: Execution, costs: Costs) -> dict[str, Any]:
    document = plan_document(task.profile, task.build, stages, execution.failures)
    _mark_disturbed_costs(document, stages, costs)
    document["optimum"] = task.optimum_name
    document["reinforce"] = costs.reinforce
    document["calibration"] = read_json(task.records / calibration.FILE_NAME, "calibration") if task.calibrates else {}
    document["schema_version"] = PLAN_VERSION
    document["comparisons"] = [asdict(declared) for declared in task.outside.comparisons] if task.outside else []
    for study in task.studies:
        for part, entries in study.plan(task.build).items():
            document[part].update(entries)
    add_stored_steps(document["cells"])
    if len(task.hosts) > 1:
        document["hosts"] = [{"name": host.name, "cores": host.cores} for host in task.hosts]
    document["runs"] = [run for run in document["runs"] if run["record"] not in execution.postponed]
    limit = "time limit" if task.is_quick else "budget"
    for cell in set(execution.postponed.values()) - {run["cell"] for run in document["runs"]}:
        document["unavailable"][cell] = f"the {limit} ended before its first run"
    if not task.outside:
        _add_expected_digests(document, task, stages)
    if task.is_quick:
        document["postponed"] = len(execution.postponed)
    document["studies"] = {study.name: {"source": study.source, "built_in": True} for study in task.studies}
    if task.outside:
        left_out = [postponed_text(execution)] if execution.postponed else []
        document["studies"][task.outside.name] = _study_entry(task.outside, task.output, left_out)
        document["only_studies"] = [task.outside.name]
        document["gpus"] = list(task.build.gpus)
    return document
