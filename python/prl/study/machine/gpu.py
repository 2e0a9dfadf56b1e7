"""Whether there is a GPU for the cells that want one, and whether a real one has made their records."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from prl.input_file import load_json
from prl.study.machine.build import Build
from prl.study.running.freshness import RecordError

FILE_NAME = "gpu_kernels.json"  # experiments/gpu.sh of release 0.8.0 and earlier left it among the records
STAND_IN = "a stand-in took the GPU's place, so its timings are not reported"
_HOST_DEVICE = "the processor in the device's place"


def is_stand_in(device: str | None) -> bool:
    """Whether a device's name is that of the CPU in a GPU's place, or of the tests' stand-in."""
    return device == _HOST_DEVICE or "stand-in" in (device or "").lower()


def why_not(build: Build, options: dict[str, str]) -> str:
    """Why cells that are compared on a GPU are not run here; empty if they are."""
    if options.get("device", "").startswith("cuda") and "network" not in options and build.cuda_reason:
        return build.cuda_reason
    if build.gpu_reason:
        return build.gpu_reason
    if options.get("gpu-learner", "processor") != "processor" and build.gpu_learner_reason:
        return build.gpu_learner_reason
    return build.reason_refused(options)


def stand_in_cells(plan: dict[str, Any], runs: dict[str, dict[int, dict[str, Any]]]) -> dict[str, str]:
    """The cells that ran on a stand-in for a GPU, each with the reason why the report leaves it out."""
    reasons = {}
    for cell, records in runs.items():
        options = dict(plan["cells"].get(cell, {}).get("options", {}))
        # Other cells' records stay unread, since a report may read them only on demand.
        if options.get("collect") != "gpu" and not options.get("device", "").startswith("cuda"):
            continue
        if any(is_stand_in(record.get("gpu", {}).get("device")) for record in records.values()):
            reasons[cell] = STAND_IN
    return reasons


def read_kernels(folder: Path) -> dict[str, Any] | None:
    """A folder's gpu_kernels.json, if it has one. Raises RecordError for a torn or foreign file."""
    path = folder / FILE_NAME
    if not path.is_file():
        return None
    try:
        document = load_json(path)
        device = document["context"]["device"]
        names = [row["name"] for row in document["benchmarks"]]
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise RecordError(f"{path} is no document of experiments/gpu.sh ({error!r}): remove the file") from error
    if not device or not names:
        raise RecordError(f"{path} names no device or has no rows: remove the file")
    return dict(document)
