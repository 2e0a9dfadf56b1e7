"""The calibration runs, which are cells of the built-in studies `ppo` and `reinforce`, and the costs that they give."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from prl.study.costs import calibration, reinforce_cost
from prl.study.costs.calibration import StepCosts
from prl.study.documents import load_documents
from prl.study.planning.runs import Run, Stage
from prl.study.planning.study import study_named
from prl.study.planning.task import Costs, Task
from prl.study.running.execution import Execution
from prl.study.running.freshness import read_measurement, write_json
from prl.study.running.progress import Progress

Runs = dict[str, Run]  # by the name of the step cost that each calibrates


def calibration_runs(task: Task) -> Runs:
    if not task.calibrates:
        return {}
    ppo = study_named("ppo")
    amounts = ppo.amounts_of(task.profile)
    cells = {cell.name: cell for cell in ppo.cells}

    round_steps = amounts["cost_steps_per_round"]
    lengths = {"timing_steps": task.profile.calibration_rounds * round_steps, "timing_steps_per_round": round_steps}
    serial = replace(cells["as_is.serial"], name="calibration.serial")
    runs = {"document": ppo.run(serial, {**amounts, **lengths}, 1, task.build, StepCosts())}

    design = replace(cells["wait.torch-single"], name="calibration.design", warm="")
    if task.uses_cost("design") and design.count(amounts, 1) and not design.reason_unavailable(task.build):
        runs["design"] = ppo.run(design, amounts, 1, task.build, StepCosts())
    if task.uses_cost("reinforce"):
        study = study_named("reinforce")
        runs["reinforce"] = reinforce_cost.whole_training(study, load_documents(), task.build, task.profile.seed_offset)
    return runs


def _calibrated(task: Task, runs: Runs) -> tuple[dict[str, Any], Costs]:
    """The content of calibration.json and the costs, from the records of these runs."""
    records = {name: read_measurement(task.records / run.record, run.record_kind) for name, run in runs.items()}
    target = calibration.target_steps_per_second(load_documents())
    document = calibration.calibrate(records["document"], runs["document"].record, target)
    if "design" in runs:
        document["design_record"] = runs["design"].record
        document["design_step_cost_seconds"] = calibration.design_step_cost(records["design"], target)
    of_reinforce = {}
    if "reinforce" in runs:
        seconds = reinforce_cost.target_seconds(load_documents())
        of_reinforce = reinforce_cost.calibrate(records["reinforce"], runs["reinforce"].record, seconds)
    disturbed_by = {name: record.get("disturbed_by", []) for name, record in records.items()}
    disturbed_by["learning"] = disturbed_by["document"]
    return document, Costs(calibration.step_costs(document), of_reinforce, disturbed_by)


def stored_costs(task: Task) -> Costs:
    """The costs as far as the folder has their records, and guesses for the others."""
    runs = {name: run for name, run in calibration_runs(task).items() if (task.records / run.record).is_file()}
    return _calibrated(task, runs)[1] if "document" in runs else Costs()


def measured_costs(task: Task, execution: Execution) -> Costs:
    """Does the calibration runs that have no fresh record. Raises ValueError if one fails."""
    runs = calibration_runs(task)
    if not runs:
        return Costs()
    for run in filter(execution.due, runs.values()):
        print("calibration of the step cost", flush=True)
        progress = Progress({run.record: ("calibration", run.estimate_seconds)})
        try:
            execution.run_stages([Stage("calibration", 1, (run,))], {run.record}, progress)
        finally:
            progress.close()
        if execution.failures:
            raise ValueError(f"the calibration run failed: {execution.failures[run.record]}")
    document, costs = _calibrated(task, runs)
    write_json(task.records / calibration.FILE_NAME, document)
    return costs
