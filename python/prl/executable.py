"""Finds the compiled program and starts it with this Python's packages."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import NoReturn

from prl.errors import Error

_PACKAGE = Path(__file__).resolve().parent
_DEBIAN_PACKAGES = {
    "libmpi": "openmpi-bin",
    "libtbb": "libtbb-dev",
    "libhwloc": "openmpi-bin",
    "libfmt": "libfmt-dev",
    "libtomlplusplus": "libtomlplusplus-dev",
}


def program() -> Path:
    """The path of the compiled program: PRL_PROGRAM, or else the one in this wheel, checkout or installation."""
    if given := os.environ.get("PRL_PROGRAM"):
        return Path(given)
    for path in ("_native/bin/prl", "../../build/prl", "../../../bin/prl"):
        if (_PACKAGE / path).is_file():
            return (_PACKAGE / path).resolve()
    raise Error("the program prl was not found: run `pip install .` or `make build`, or set PRL_PROGRAM")


def _folder_of(package: str) -> Path | None:
    spec = find_spec(package)
    return Path(spec.origin).parent if spec and spec.origin else None


def interpreter(given: str) -> str:
    """The interpreter for Python environments, chosen as envs/external/python_request.cpp does. `given` is --python."""
    conda = os.environ.get("CONDA_DEFAULT_ENV") != "base" and os.environ.get("CONDA_PREFIX")
    chosen = given or os.environ.get("PRL_PYTHON") or os.environ.get("VIRTUAL_ENV") or conda or sys.executable
    return f"{chosen}/bin/python" if Path(chosen, "bin", "python").exists() else chosen


def variables() -> dict[str, str]:
    """The environment variables for the program. Those that the user has set are kept."""
    own = {"PRL_PYTHON": sys.executable}
    mujoco = _folder_of("mujoco")
    # Without MuJoCo, a plain file name keeps the program from looking where it was built.
    own["PRL_MUJOCO_LIBRARY"] = str(next(mujoco.glob("libmujoco.so.*"), "libmujoco.so") if mujoco else "libmujoco.so")
    if gymnasium := _folder_of("gymnasium"):
        own["PRL_MUJOCO_MODELS"] = str(gymnasium / "envs" / "mujoco" / "assets")
    if torch := _folder_of("torch"):
        own["PRL_TORCH_LIBRARIES"] = str(torch.absolute() / "lib")
    return own | dict(os.environ)


def checked_program() -> Path:
    """The path of the compiled program. Raises Error if a system library that it needs is missing."""
    path = program()
    try:
        listed = subprocess.run(
            [path], env={**os.environ, "LD_TRACE_LOADED_OBJECTS": "1"}, capture_output=True, text=True
        )
    except OSError as error:
        raise Error(f"{path} cannot be started: {error.strerror}", 1) from None
    if missing := [line.split()[0] for line in listed.stdout.splitlines() if line.endswith("not found")]:
        packages = [name for library in missing if (name := _DEBIAN_PACKAGES.get(library.partition(".")[0]))]
        remedy = f"apt-get install {' '.join(packages)}, or " if packages else ""
        raise Error(f"this machine lacks {', '.join(missing)}: {remedy}build prl here with pip install", 1)
    return path


def become(path: Path, words: list[str], environment: dict[str, str]) -> NoReturn:
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execve(path, [str(path), *words], environment)
