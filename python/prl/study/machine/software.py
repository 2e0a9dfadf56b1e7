"""Optional software that a run needs."""

from __future__ import annotations

from collections.abc import Mapping
from importlib.util import find_spec
from pathlib import Path

from prl.modes import INTERPRETER_BYTES
from prl.mpi_launcher import launcher_of, missing_open_mpi
from prl.study.machine.build import Build

# Each Ray actor imports PyTorch. Sixteen of them need close to 5 GB, with the driver and Ray's own processes.
_ACTOR_BYTES = 0.27e9
_MUJOCO_TASKS = ("HalfCheetah", "Hopper", "Walker2d", "Ant-", "InvertedPendulum")
_BOX2D_TASKS = ("LunarLander", "BipedalWalker")
NO_GPU = "this machine has no GPU"


def _needs(package: str, extra: str) -> str:
    return f"it needs {package}: install prl with the extra [{extra}]"


def is_mujoco_task(environment: str) -> bool:
    return environment.startswith(_MUJOCO_TASKS)


def missing_memory_for_module(build: Build, workers: int) -> str:
    """Why this host cannot hold an interpreter with PyTorch for each worker and for a learner, or ''."""
    needed = INTERPRETER_BYTES * (workers + 1)
    there = build.machine.get("memory_bytes") or needed
    if needed <= there:
        return ""
    return f"the interpreters of {workers} workers need about {needed / 1e9:.1f} GB, and there are {there / 1e9:.1f}"


def missing_torch(build: Build | None = None, options: Mapping[str, str] | None = None) -> str:
    """Why a study's PyTorch program cannot run here, or ''. Studies name this function as `unavailable`."""
    if build and options and options.get("collect") == "ray":
        needed = _ACTOR_BYTES * (int(options.get("workers", 1)) + 2)
        if needed > (there := build.machine.get("memory_bytes", needed)):
            return f"its Ray actors need about {needed / 1e9:.1f} GB of memory, and this machine has {there / 1e9:.1f}"
    if not find_spec("torch"):
        return _needs("torch", "torch")
    if build and options and "network" in options:
        return missing_memory_for_module(build, int(options.get("workers", 1)))
    return ""


def missing_gpu(build: Build, options: Mapping[str, str]) -> str:
    """Why a row on the GPU cannot run here, or ''. Unlike one with `only_with_gpu`, the row stays on the page."""
    return build.cuda_reason if build.gpus or build.driver_failed else NO_GPU


def missing_stable_baselines(build: Build, options: Mapping[str, str]) -> str:
    """Why a study's command with Stable-Baselines3 cannot run here, or ''."""
    if not Path(".venv/bin/python").exists():
        return "it runs only in a checkout of prl, after `make prerequisites`"
    return "" if find_spec("stable_baselines3") else "it needs Stable-Baselines3: run `make prerequisites`"


def missing_software(options: Mapping[str, str], build: Build | None = None) -> str:
    """What to install before a run with these options of `prl train`; empty if nothing."""
    environment = options.get("env", "").removeprefix("gym:")
    needs = {
        ("mujoco", "mujoco"): is_mujoco_task(environment) or environment.startswith("InvertedDoublePendulum"),
        ("Box2D", "box2d"): environment.startswith(_BOX2D_TASKS),
        ("ale_py", "atari"): environment.startswith("ALE/"),
        ("torch", "torch"): options.get("backpropagation") == "autograd" or environment.startswith("ALE/"),
        ("ray", "ray"): options.get("collect", "").startswith("ray"),
    }
    for (package, extra), needed in needs.items():
        if needed and find_spec(package) is None:
            return _needs(package, extra)
    if "mpi" not in (options.get("collect"), options.get("place")):
        return ""
    program = build.program if build else None
    launcher = launcher_of(program)
    if launcher.path() is None:
        return launcher.needs
    return missing_open_mpi(program) if options.get("spawn-actors") == "true" else ""
