"""The rows and the small tables in the folds of the PPO study's page."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from fnmatch import fnmatch

from prl.report.estimates.measured import Measured
from prl.report.numbers import whole
from prl.report.results import StudyResults
from prl.report.tables import Row, Table
from prl.study.documents import load_documents
from prl.study.planning.table import Values

from .reported import STEPS, has_cores, steps_to_target


def timed_rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    """A row for each timed configuration that has runs, and whose mode matches one of the table's `modes`."""
    for regime, steps in STEPS.items():
        for mode, label in parameters["mode_labels"].items():
            if not any(fnmatch(mode, pattern) for pattern in parameters["modes"]):
                continue
            cells = [cell for cell in study.cells if re.sub(r"-\d+", "", cell) == f"{regime}.{mode}"]
            for cell in sorted(filter(study.runs, cells), key=lambda name: (len(name), name)):
                count = re.search(r"-(\d+)", cell)
                mark = "" if has_cores(study, cell) else " (oversubscribed)"
                yield {"cell": cell, "mode": label + mark, "workers": int(count[1]) if count else 1, "steps": steps}


def learning_rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    for name, label in parameters["learning_labels"].items():
        for cell in study.cells:
            if fnmatch(cell, f"learning.{name}") and study.runs(cell):
                yield {"cell": cell, "label": label, "environments": study.definition(cell)["environments"]}


def held_steps(study: StudyResults, row: Values) -> Measured | None:
    return steps_to_target(study, row["cell"])


def calibration_table(study: StudyResults) -> Table:
    reported = load_documents().row("D4.scaling", 1)["fps"]
    programs = [
        ("reconstruction", "wait", "torch-single", "design_step_cost_seconds"),
        ("prl", "wait", "serial", "step_cost_seconds"),
        ("prl", "busy", "serial", "step_cost_seconds"),
    ]
    rows = []
    for program, regime, mode, key in programs:
        speed = study.estimate("speed", f"{regime}.{mode}")
        if speed and key in study.records.calibration:
            rows.append(Row([program, STEPS[regime], 1000 * study.records.calibration[key], reported, whole(speed)]))
    return Table("", ["program", "steps", "added ms a step", "steps/s, reported", "steps/s, measured"], rows)


def digests_table(study: StudyResults) -> Table:
    """Compares prl's runs with one learner that have the same environments, length and seed."""
    rows = []
    for group, label in study.parameters["exact_groups"].items():
        first_digests: dict[tuple[int, int, int], str] = {}
        is_same = Counter[bool]()
        for cell in sorted(study.cells, key=lambda name: name != f"{group}.serial"):
            definition = study.definition(cell)
            if not cell.startswith(f"{group}.") or ".torch-" in cell or definition["agreement"] != "none":
                continue
            if definition.get("options", {}).get("value-hidden") == "none":
                continue  # the GPU's row and its baseline have another network
            for replicate, run in study.records.runs.get(cell, {}).items():
                setting = (definition["environments"], run["counts"]["environment_steps"], replicate)
                if setting in first_digests:
                    is_same[run["parameters_digest"] == first_digests[setting]] += 1
                first_digests.setdefault(setting, run["parameters_digest"])
        if is_same:
            rows.append(Row([label, is_same[True], is_same[False]]))
    return Table("", ["setting", "bitwise identical runs", "runs that differ"], rows)
