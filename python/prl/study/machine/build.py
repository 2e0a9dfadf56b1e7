"""What `prl list --json` says of the build and the machine: what a record's freshness depends on."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from prl.modes import option_value

SCHEMA_VERSION = 1
# This exceeds the time limits of the questions about the GPU (runner/cli/gpu_survey.cpp).
_LIST_SECONDS = 270
# What `prl train` takes where an option is not given: the coordinates of the matrix.
_DEFAULTS = {"collect": "serial", "inference": "workers", "agreement": "none", "schedule": "sync"}
# A training loads LibTorch only with one of these words. The last three name files, which may hold the others.
_MAY_LOAD_LIBTORCH = {"--device", "--backpropagation", "gpu", "--config", "--zoo", "--resume"}


class BuildError(RuntimeError):
    """One line: what is wrong with the program and what to do."""


@dataclass(frozen=True)
class Build:
    program: Path
    build: dict[str, Any]
    machine: dict[str, Any]
    cells: tuple[dict[str, Any], ...]
    gpu_reason: str = "the runner says nothing of a GPU"  # why kernels cannot run on a device; empty if they can
    gpu_learner_reason: str = "the runner says nothing of LibTorch on a GPU"  # why that cannot learn there; empty if it can
    modes: tuple[dict[str, Any], ...] = ()  # the rows of the runner's table
    gpus: tuple[str, ...] = ()  # the names of those that the driver shows
    cuda_reason: str = ""  # why --device cuda cannot train prl's own networks; empty if it can, or the runner does not say
    driver_failed: bool = False  # whether `cuda_reason` is a fault of NVIDIA's driver, which then shows no GPUs
    assumes_gpu: bool = False  # whether a dry run plans for a GPU that the runner does not see

    def with_assumed_gpu(self) -> Build:
        no_obstacles = replace(self, gpu_reason="", gpu_learner_reason="", cuda_reason="", driver_failed=False)
        return replace(no_obstacles, gpus=self.gpus or ("an assumed GPU",), assumes_gpu=True)

    @property
    def usable_cores(self) -> int:
        return int(self.machine["usable_cores"])

    @property
    def physical_cores(self) -> int:
        return int(self.machine.get("physical_cores", self.usable_cores))

    @property
    def real_cores(self) -> int:
        """The usable ones, also where PRL_ASSUME_CORES names others."""
        return int(self.machine.get("real_cores", self.usable_cores))

    def hardware(self) -> dict[str, Any]:
        """What tells machines apart whose speeds are compared. Hosts of different processors may all call them 'AMD EPYC'."""
        return {
            "cpu": self.machine["cpu"],
            "usable_cores": self.machine["usable_cores"],
            "instruction_set": self.build.get("instruction_set", ""),
            "caches": self.machine.get("caches"),
        }

    def identity(self) -> dict[str, Any]:
        """What makes a record stale when it changes, beside its arguments."""
        build = self.build
        return {
            "source_digest": build["source_digest"],
            "flags": build.get("flags", ""),
            "compiler": build.get("compiler", ""),
            "libraries": build.get("libraries", {}),
            **self.hardware(),
        }

    def identity_for(self, words: Sequence[str]) -> dict[str, Any]:
        """The identity for one command. A training that cannot load LibTorch stays fresh when that is added."""
        identity = self.identity()
        if words and words[0] == "train" and _MAY_LOAD_LIBTORCH.isdisjoint(map(str.lower, words)):
            identity["libraries"] = identity["libraries"] | {"libtorch": ""}
        return identity

    def _cells_with(self, options: dict[str, str]) -> list[dict[str, Any]]:
        cells = list(self.cells)
        for key, value in options.items():
            cells = [cell for cell in cells if option_value(cell.get(key, value)) == value]
        return cells

    def reason_unavailable(self, collect: str, inference: str, agreement: str) -> str:
        """Why the runner refuses this cell of its matrix, or lacks its device; empty if it does not, or does not say."""
        if collect == "gpu" and self.gpu_reason:
            return self.gpu_reason
        wanted = {
            "algorithm": "ppo",
            "collect": collect,
            "inference": inference,
            "agreement": agreement,
            "schedule": "sync",
        }
        for cell in self._cells_with(wanted):
            if not cell["available"]:
                return str(cell.get("reason") or "the runner has no such mode")
        return ""

    def reason_refused(self, options: dict[str, str]) -> str:
        """Why the runner refuses these options of `prl train`, by its matrix; empty if it does not. Tables are not in it."""
        if options.get("collect") == "gpu" and options.get("gpu-kernels") != "host" and self.gpu_reason:
            return self.gpu_reason
        algorithm = options.get("algorithm", "ppo")
        of_rule = [cell for cell in self.cells if cell.get("algorithm") == algorithm]
        wanted = {"algorithm": algorithm, **{key: options.get(key, value) for key, value in _DEFAULTS.items()}}
        cells = self._cells_with(wanted)
        if of_rule and not cells:
            return "the runner has no such mode"
        return next((str(cell["reason"]) for cell in cells if not cell["available"]), "")


def describe_build(program: Path) -> Build:
    """Asks the runner. Raises BuildError."""
    if not program.is_file():
        raise BuildError(f"{program} is missing: run `make build` first, or name another build")
    try:
        answer = subprocess.run(
            [str(program.resolve()), "list", "--json"], capture_output=True, text=True, timeout=_LIST_SECONDS, check=True
        )
        data = json.loads(answer.stdout)
        if data["schema_version"] != SCHEMA_VERSION:
            raise BuildError(f"{program} speaks schema {data['schema_version']}, expected {SCHEMA_VERSION}: rebuild it")
        gpu = data.get("gpu", {})
        reasons = gpu.get("reason", Build.gpu_reason), gpu.get("learner_reason", Build.gpu_learner_reason)
        cells = tuple(data.get("cells", ()))
        modes = tuple(data.get("modes", ()))
        cuda = gpu.get("cuda", {})
        gpus = tuple(device["name"] for device in cuda.get("gpus", ()))
        obstacle = cuda.get("reason", ""), cuda.get("driver_failed", False)
        build = Build(program.resolve(), data["build"], data["machine"], cells, *reasons, modes, gpus, *obstacle)
        build.identity()
    except (OSError, subprocess.SubprocessError, ValueError, KeyError) as error:
        raise BuildError(f"`{program} list --json` gave no description of its build ({error!r}): rebuild it") from error
    return build
