"""Runs the snippet of each job that the measuring engine gives it.

One process times them all, since importing torch takes longer than a trial. The timed code is what the user gets.
"""

from __future__ import annotations

import contextlib
import gc
import os
import sys
from importlib import import_module
from importlib.metadata import version
from typing import Any

from prl.env_host import caller
from prl.env_host.errors import explain
from prl.env_host.mujoco_log import keep_mujoco_log_off_disk
from prl.measuring import turns

_RUNNERS = {"sb3": "prl.trainers.sb3", "gymnasium": "prl.trainers.vector_loop"}
_PACKAGES = {"sb3": ("stable-baselines3", "torch"), "gymnasium": ("gymnasium", "torch")}


def _describe(names: dict[str, Any], job: dict[str, Any]) -> dict[str, Any]:
    space = names["env"].observation_space
    image = len(space.shape or ()) == 3 and str(space.dtype) == "uint8"
    versions = {package: version(package) for package in _PACKAGES[job["trainer"]]}
    return {"observations": "image" if image else type(space).__name__, "versions": versions}


def _time(names: dict[str, Any], job: dict[str, Any]) -> dict[str, Any]:
    rounds = import_module(_RUNNERS[job["trainer"]]).run(names, job)
    return {"rounds": len(rounds.document()["round_seconds"]), "seconds": rounds.seconds, **rounds.phases}


def _trial(code: str, job: dict[str, Any]) -> dict[str, Any]:
    names: dict[str, Any] = {}
    try:
        exec(code, names)
        return (_time if job["seconds"] else _describe)(names, job)
    except (Exception, SystemExit) as error:
        return {"failure": explain(error).splitlines()[0]}
    finally:
        for name in {"env", "envs"} & names.keys():
            with contextlib.suppress(Exception):
                names[name].close()
        names.clear()
        gc.collect()


def main() -> None:
    sys.path.insert(0, os.getcwd())
    keep_mujoco_log_off_disk()
    if caller.VARIABLE in os.environ:
        caller.register_missing()
    for job in turns.jobs():
        turns.answer(_trial(job["code"], job))
