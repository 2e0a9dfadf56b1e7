"""What experiments/gpu.sh has measured so far: gpu_kernels.json, and the packed result that can be sent in.

A machine that has only the kernels runs this file with any Python 3, so it imports only the standard library.
"""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

from prl.input_file import LimitError, read_start
from prl.study.running.archive_file import read_archive, write_archive

FILE_NAME = "gpu_kernels.json"
STUDY = "gpu"
STAND_IN = "a stand-in took the GPU's place, so its timings are not reported"
ALL_CORES = "cpu_all_cores"
_HOST_DEVICE = "the processor in the device's place"
_KEYS_OF_EVERY_RELEASE = (b'"context"', b'"device"', b'"benchmarks"')


def is_stand_in(device: str | None) -> bool:
    """Whether a device's name is that of the CPU in a GPU's place, or of the tests' stand-in."""
    return device == _HOST_DEVICE or "stand-in" in (device or "").lower()


def _cpu_name() -> str:
    for line in Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines():
        if line.startswith("model name"):
            return line.partition(":")[2].strip()
    return "unknown"


def row_line(row: dict[str, Any], context: dict[str, Any]) -> str:
    """A row of the document, for the terminal."""
    if row["run_type"] == "check":
        outcome = f"{'fails' if row['error_occurred'] else 'passes'}, by {row['difference']:.3g}"
    elif context.get("stand_in"):
        outcome = "ran"
    else:
        unit = next(key for key in row if key.endswith("/s"))
        outcome = f"{row['real_time'] * 1e-9:.3g} s, {row[unit]:.3g} {unit}"
    return f"{row['name']:<66} {outcome}"


def comparison_lines(document: dict[str, Any]) -> list[str]:
    """A table of the GPU's rollouts beside the CPU's. The GPU counts with its best number of environments."""
    context = document["context"]
    if context.get("stand_in"):
        return [f"There is no table of speeds: {STAND_IN}."]
    best: dict[str, float] = {}
    for row in document["benchmarks"]:
        work = row["name"].rpartition("/")[0]
        best[work] = max(best.get(work, 0.0), row.get("steps/s", 0.0))
    lines = []
    for work, gpu in best.items():
        all_cores = best.get(f"{ALL_CORES}/{work}")
        one_core = best.get(f"cpu/{work}")
        if all_cores and one_core:
            lines.append(f"{work:30}{gpu:16,.0f}{all_cores:20,.0f}{gpu / all_cores:16.3g}{gpu / one_core:15.3g}")
    if not lines:
        return ["There is no table of speeds, because no rollout was timed on both the GPU and the CPU."]
    title = f"{context['device']} beside {context['num_cpus']} hardware threads of the CPU"
    rates = f"{'GPU, steps/s':>16}{'all cores, steps/s':>20}"
    ratios = f"{'over all cores':>16}{'over one core':>15}"
    return [title, f"{'rollout':30}{rates}{ratios}", *lines]


def _plan_without_runs(context: dict[str, Any]) -> dict[str, Any]:
    """The plan with which `prl report` opens a packed result that has only the kernels' rows."""
    return {
        "kind": "plan",
        "schema_version": 1,
        "only_studies": [STUDY],
        "profile": {"name": "default"},
        "build": {"commit": context["commit"], "compiler": context["compiler"]},
        "machine": {"cpu": context["cpu"], "usable_cores": context["num_cpus"]},
        "cells": {},
        "runs": [],
        "unavailable": {},
        "failures": {},
    }


def _has_plan(path: Path) -> bool:
    names = []
    try:
        read_archive(path, lambda name, _content: names.append(name))
    except (ValueError, LimitError):
        return False
    return "plan.json" in names


class GpuResult:
    """The document's context lists the parts that are `unfinished`, and says whether the device was a `stand_in`."""

    def __init__(self, results: Path, output: Path, commit: str, parts: list[str]) -> None:
        self.file = results / FILE_NAME
        self.output = output
        self.context: dict[str, Any] = {"commit": commit, "cpu": _cpu_name(), "unfinished": list(parts)}
        self.rows: list[dict[str, Any]] = []

    @property
    def document(self) -> dict[str, Any]:
        return {"context": self.context, "benchmarks": self.rows}

    @property
    def archive(self) -> Path:
        return self.output / ("packed-stand-in.tar.xz" if self.context.get("stand_in") else "packed.tar.xz")

    def check_own_files(self) -> None:
        """Raises ValueError if a user's file has the name of one that the run writes."""
        documents = filter(Path.is_file, (self.file, self.output / "records" / FILE_NAME))
        foreign = [path for path in documents if not all(key in read_start(path) for key in _KEYS_OF_EVERY_RELEASE)]
        archives = [self.output / f"{age}packed{end}.tar.xz" for age in ("", "earlier-") for end in ("", "-stand-in")]
        foreign += [path for path in archives if path.is_file() and not _has_plan(path)]
        if foreign:
            raise ValueError(f"{foreign[0]} is not prl's and would be replaced: move it, or give another folder")

    def describe_device(self, context: dict[str, Any]) -> None:
        self.context = {**context, **self.context, "stand_in": is_stand_in(context["device"])}

    def add(self, row: dict[str, Any]) -> None:
        if not self.rows:
            self.output.mkdir(parents=True, exist_ok=True)
            # A run that is cut off early must not destroy a whole earlier one.
            if self.archive.exists():
                self.archive.replace(self.output / f"earlier-{self.archive.name}")
        self.rows.append(row)
        self.save()

    def finish(self, part: str) -> None:
        self.context["unfinished"].remove(part)
        self.save()

    def shared_text(self, taken_as_finished: str = "") -> str:
        """The document for the packed result and the study's page, which has no timing of a stand-in."""
        unfinished = [part for part in self.context["unfinished"] if part != taken_as_finished]
        context = {**self.context, "unfinished": unfinished}
        rows = [row for row in self.rows if row["run_type"] == "check" or not self.context["stand_in"]]
        return json.dumps({"context": context, "benchmarks": rows}, indent=1) + "\n"

    def save(self) -> None:
        """Replaces the document and the packed result, each in one step."""
        if not self.rows:
            return
        partial = self.file.with_name(f"{FILE_NAME}.part")
        partial.write_text(json.dumps(self.document, indent=1) + "\n", encoding="utf-8")
        if self.file.exists():
            shutil.copymode(self.file, partial)
        partial.replace(self.file)
        files = {FILE_NAME: self.shared_text(), "plan.json": json.dumps(_plan_without_runs(self.context))}
        # The next row is already being timed, and the lowest preset takes the least of the CPU from it.
        write_archive(self.archive, files, preset=0)
