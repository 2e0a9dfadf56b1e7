"""A folder of records, as written by experiments.reproduce: plan.json, calibration.json, and one file a run."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from experiments.costs import calibration
from experiments.machine import gpu
from experiments.running.freshness import RecordError, read_json, read_measurement
from plots.archive import unpacked
from plots.method import Method

Record = dict[str, Any]


@dataclass(frozen=True)
class RecordSet:
    plan: dict[str, Any]
    calibration: dict[str, Any]
    runs: dict[str, dict[int, Record]]  # by cell's full name, then by launch or seed
    missing: dict[str, str]  # by cell that is not in `runs`: why
    optimum: dict[str, Any] | None
    gpu_kernels: dict[str, Any] | None = None  # what experiments/gpu.sh has left
    method: Method = Method()

    @property
    def profile(self) -> dict[str, Any]:
        return dict(self.plan["profile"])

    @property
    def usable_cores(self) -> int:
        """Physical ones, where the records tell them from hardware threads."""
        return int(self.plan["machine"].get("physical_cores", self.plan["machine"]["usable_cores"]))

    def cell(self, name: str) -> dict[str, Any] | None:
        cells: dict[str, dict[str, Any]] = self.plan["cells"]
        return cells.get(name)

    @cached_property
    def any_record(self) -> Record | None:
        return next((record for runs in self.runs.values() for record in runs.values()), None)


def _failed_cells(plan: dict[str, Any], runs: dict[str, dict[int, Record]]) -> dict[str, str]:
    """Why cells failed. Runs of theirs that finished are not judged: without those that failed they are a biased choice."""
    planned = Counter(run["cell"] for run in plan["runs"])
    failed = {}
    for run in plan["runs"]:
        if reason := plan["failures"].get(run["record"]):
            cell = run["cell"]
            finished = f" ({len(runs[cell])} of {planned[cell]} runs had finished)" if cell in runs else ""
            failed[cell] = reason + finished
    return failed


def _missing_reasons(plan: dict[str, Any], present: set[str], failed: dict[str, str]) -> dict[str, str]:
    """Why each cell without records to judge has none."""
    reasons = {**plan["unavailable"], **failed}
    for run in plan["runs"]:
        if run["cell"] not in present:
            reasons.setdefault(run["cell"], "no record yet")
    for cell in plan["cells"]:
        if cell not in present:
            reasons.setdefault(cell, "not part of this profile")
    return reasons


def _read_optimum(folder: Path, plan: dict[str, Any]) -> dict[str, Any] | None:
    path = folder / plan.get("optimum", "")
    return read_json(path, "pendulum_optimum") if path.is_file() else None


def load_records(folder: Path) -> RecordSet:
    """Reads what the plan names and nothing else. Raises RecordError for a torn or foreign file, by name."""
    with unpacked(folder) as files:
        return _load_folder(files)


def _load_folder(folder: Path) -> RecordSet:
    if not (folder / "plan.json").is_file():
        raise RecordError(f"{folder}/plan.json is missing: no records there; run `make reproduce` first")
    plan = read_json(folder / "plan.json", "plan")
    runs: dict[str, dict[int, Record]] = {}
    for run in plan["runs"]:
        path = folder / run["record"]
        if path.exists():
            runs.setdefault(run["cell"], {})[run["replicate"]] = read_measurement(path, run.get("kind", "train"))
    failed = _failed_cells(plan, runs)
    whole = {cell: of_cell for cell, of_cell in runs.items() if cell not in failed}
    return RecordSet(
        plan=plan,
        calibration=read_json(folder / calibration.FILE_NAME, "calibration"),
        runs=whole,
        missing=_missing_reasons(plan, set(whole), failed),
        optimum=_read_optimum(folder, plan),
        gpu_kernels=gpu.read_kernels(folder),
    )
