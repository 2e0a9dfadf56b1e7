"""The digests of the parameters with which the quick profile's runs and the stopwatch's must end (docs/reproducing.md).

A synchronous or pipelined run is bitwise identical to one serial run. expected_digests.json has the options of each
such serial run with its digest, so all modes of a task are held to the same few entries. Only all-reduce without a
codec is known to keep the serial result. Every other synchronisation method has entries of its own, as have workers in
round-robin order.
"""

from __future__ import annotations

import os
import platform
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from prl.executable import interpreter
from prl.launcher import shared_watchdog
from prl.study.costs.calibration import StepCosts
from prl.study.machine.build import Build
from prl.study.machine.interpreter import describe_interpreter
from prl.study.machine.software import is_mujoco_task
from prl.study.planning.profile import FOLDER, Profile, load_profile
from prl.study.planning.quick import GRID_WORKERS, quick_studies
from prl.study.planning.study import Study, load_studies
from prl.study.running.freshness import RecordError, read_json, read_run_record, write_json

FILE = FOLDER / "expected_digests.json"
_KIND = "expected_digests"
WITH_FUSED_MULTIPLY_ADD = ("AVX2", "AVX-512", "NEON")
# The options that change where and how fast a run works, or how it is evaluated, but not what it learns.
_WITHOUT_EFFECT = (
    *("collect", "workers", "inference", "learner-threads", "step-cost"),
    *("evaluation-instances", "final-episodes"),
)
# The options of evaluations change the final parameters only if the run stops at a return.
_EVALUATING = ("evaluate-every", "evaluation-episodes", "evaluation-action")

Platform = dict[str, dict[str, str]]


def _options(arguments: Sequence[str]) -> dict[str, str]:
    names = (word.removeprefix("--") for word in arguments[1::2])
    return dict(zip(names, arguments[2::2], strict=True))


def serial_equivalent(arguments: Sequence[str]) -> str:
    """The options of the serial run that ends with the same parameters, or '' if there is none."""
    options = _options(arguments)
    schedule = options.pop("schedule", "sync")
    if schedule == "async" or options.get("device", "cpu") != "cpu":
        return ""
    if schedule == "pipelined":
        options["lag"] = "1"
    if options.get("shards") == "1":
        del options["shards"]
    agreement = options.pop("agreement", "none")
    if options.get("codec", "none") != "none":
        return ""
    if agreement == "all-reduce":
        options["shards"] = options["workers"]
    elif agreement != "none":
        return ""
    if options.get("all-reduce") == "auto":
        del options["all-reduce"]
    omitted = _WITHOUT_EFFECT if "stop-at-return" in options else (*_WITHOUT_EFFECT, *_EVALUATING)
    return " ".join(f"--{name} {value}" for name, value in sorted(options.items()) if name not in omitted)


def _repeating_options(arguments: Sequence[str]) -> str:
    """The options under which a run's digest is stored, or '' if its result is not fixed."""
    options = _options(arguments)
    is_synchronous = options.get("schedule", "sync") == "sync" and options.get("device", "cpu") == "cpu"
    has_own_result = is_synchronous and not serial_equivalent(arguments)
    if has_own_result or options.get("order") == "round-robin":
        return " ".join(f"--{name} {value}" for name, value in sorted(options.items()) if name != "final-episodes")
    return serial_equivalent(arguments)


def checked_runs(study: Study, profile: Profile, build: Build) -> list[list[str]]:
    """The arguments of the first seeds of the study's untimed cells. The amount `checked_seeds` says how many."""
    amounts = study.amounts_of(profile)
    seeds = range(1, amounts.get("checked_seeds", 0) + 1)
    cells = [cell for cell in study.cells_on(build) if not cell.timed] if seeds else []
    return [cell.arguments(amounts, seed, StepCosts()) for cell in cells for seed in seeds]


def _versions(python: str, *packages: str) -> dict[str, str]:
    installed = describe_interpreter(python).versions(packages)
    return {package: installed.get(package, "none") for package in packages}


def this_platform(build: Build) -> Platform:
    """The versions and hardware that may change how MuJoCo and Python environments round."""
    system = {
        "instruction set": build.build.get("instruction_set", "unknown"),
        "C library": " ".join(platform.libc_ver()).strip() or "unknown",
    }
    return {
        "MuJoCo": system | _versions(sys.executable, "mujoco", "gymnasium"),
        "Python environments": system | _versions(interpreter(""), "gymnasium", "numpy"),
        "Box2D": system | _versions(interpreter(""), "gymnasium", "numpy", "Box2D", "box2d-py"),
    }


def _simulator(environment: str) -> str:
    if environment.startswith("gym:LunarLander"):
        return "Box2D"
    if environment.startswith(("gym:", "py:")):
        return "Python environments"
    return "MuJoCo" if is_mujoco_task(environment) else ""


def _fuses_multiply_add(build: Build) -> bool:
    return build.build.get("instruction_set") in WITH_FUSED_MULTIPLY_ADD


def _read_stored() -> dict[str, Any]:
    try:
        stored = read_json(FILE, _KIND)
    except RecordError:
        stored = {}
    if not stored.keys() >= {"digests", "platform"}:
        raise RecordError(f"{FILE} is missing or damaged: restore it with git, or install prl again")
    return stored


class ExpectedDigests:
    def __init__(self, build: Build):
        """Raises RecordError if the stored digests cannot be read."""
        stored = _read_stored()
        self._build = build
        self._digests: dict[str, str] = stored["digests"]
        self._stored_platform: Platform = stored["platform"]
        self._platform = this_platform(build)

    def of(self, arguments: Sequence[str]) -> dict[str, str]:
        """A run's entry `expected` in the plan. It is empty for a run whose result is not fixed."""
        serial = _repeating_options(arguments)
        if not serial:
            return {}
        if serial not in self._digests:
            return {"serial": serial, "digest": "", "may_differ": ""}
        reason = self._why_it_may_differ(_options(arguments)["env"])
        return {"serial": serial, "digest": self._digests[serial], "may_differ": reason}

    def _why_it_may_differ(self, environment: str) -> str:
        if not _fuses_multiply_add(self._build):
            return "this build has no fused multiply-add, and so rounds differently"
        simulator = _simulator(environment)
        differences = []
        for part, there in self._stored_platform.get(simulator, {}).items():
            here = self._platform[simulator].get(part, "unknown")
            if here != there:
                differences.append(f"{part}: {here} here, {there} there")
        if not differences:
            return ""
        return f"{simulator} may round differently here than where the digests were stored ({'; '.join(differences)})"


def serial_runs(profile: Profile, build: Build) -> list[str]:
    """The runs with a stored digest: the quick profile's on machines of any size, the stopwatch's and checked seeds."""
    studies = load_studies()
    found: set[str] = set()
    for study in studies:
        found.update(map(_repeating_options, checked_runs(study, load_profile("default"), build)))
        for cell in study.cells_on(build):
            if cell.times_whole_runs:
                found.add(_repeating_options(cell.arguments(study.amounts_of(profile), 1, StepCosts())))
    for workers in GRID_WORKERS:
        for study in quick_studies(studies, workers):
            amounts = study.amounts_of(profile)
            for cell in study.cells_on(build):
                if cell.only_with_gpu:
                    continue
                for replicate in range(1, cell.count(amounts, workers) + 1):
                    found.add(_repeating_options(cell.arguments(amounts, replicate, StepCosts())))
    return sorted(found - {""})


def record_of_run(program: Path, options: str) -> dict[str, Any]:
    """Trains with these options. Raises ValueError if that fails."""
    with tempfile.TemporaryDirectory() as folder:
        record = Path(folder, "record.json")
        command = [str(program), "train", *options.split(), "--progress", "none", "--record", str(record)]
        environment = os.environ | shared_watchdog().mark()
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise ValueError(f"prl train {options} failed: {done.stderr.strip()}")
        return read_run_record(record)


def digest_of_run(program: Path, options: str) -> str:
    return str(record_of_run(program, options)["parameters_digest"])


def store_digests(profile: Profile, build: Build) -> None:
    """Raises ValueError, and leaves the file as it is, if a run fails or this build cannot give the usual digests."""
    if not _fuses_multiply_add(build):
        raise ValueError("this build has no fused multiply-add, so other machines would not get its digests")
    runs = serial_runs(profile, build)
    print(f"training {len(runs)} runs", flush=True)
    with ThreadPoolExecutor(build.real_cores) as pool:
        digests = list(pool.map(lambda options: digest_of_run(build.program, options), runs))
    document: dict[str, Any] = {"schema_version": 1, "kind": _KIND, "platform": this_platform(build)}
    document["digests"] = dict(zip(runs, digests, strict=True))
    write_json(FILE, document)
    print(f"wrote {FILE}")
