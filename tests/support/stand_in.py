"""The programs of tests/stand_in/, which behave as if the machine had a GPU. Their timings mean nothing."""

from __future__ import annotations

import importlib.util
import shlex
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from program import PRL, train

FOLDER = PRL.parent / "tests" / "stand_in"
STAND_IN = FOLDER / "prl"
TORCH_CUDA = FOLDER / "torch" / "libtorch_cuda.so"
# The stand-in copies the whole replay buffer for each batch that is drawn from it. No test here fills this one.
SHORT_REPLAY = "--replay-capacity 4096"


def without_libtorch(folder: Path) -> Path:
    """Copies the program into `folder` as `make prl` leaves it, without the LibTorch library, and returns its path."""
    (folder / "lib").mkdir(parents=True)
    (folder / "lib" / "python").symlink_to(PRL.parent / "lib" / "python")
    return Path(shutil.copy(STAND_IN, folder))


@dataclass(frozen=True)
class Copy:
    process: int
    gpu: int
    direction: str  # from-pinned, from-pageable or to-host
    size: int


def logged_copies(log: Path) -> list[Copy]:
    """LibTorch's copies between the host and the stand-in, from the file that PRL_STAND_IN_LOG named."""
    rows = (line.split() for line in log.read_text().splitlines())
    return [Copy(int(process), int(gpu), direction, int(size)) for process, gpu, direction, size in rows]


def train_on_stand_in(folder: Path, *options: str, **variables: str) -> dict[str, Any]:
    """The record of a small run. `variables` are added to its environment."""
    return train(folder, *options, program=STAND_IN, environment=variables)


def torch_folder() -> Path:
    """The folder of the installed torch's libraries. The test is skipped if they include a real CUDA library."""
    specification = importlib.util.find_spec("torch")
    if specification is None or specification.origin is None:
        pytest.skip("torch is not installed")
    folder = Path(specification.origin).parent / "lib"
    if (folder / TORCH_CUDA.name).exists():
        pytest.skip("the installed torch has a CUDA library of its own")
    return folder


def python_with_stand_in(folder: Path) -> Path:
    """Writes a script for --python, which starts this interpreter with the stand-in for LibTorch's CUDA library."""
    torch_folder()
    script = folder / "python"
    variables = shlex.join([f"LD_PRELOAD={TORCH_CUDA}", f"PYTHONPATH={Path(__file__).parent}"])
    script.write_text(f'#!/bin/sh\nexec env {variables} {shlex.quote(sys.executable)} "$@"\n')
    script.chmod(0o755)
    return script
