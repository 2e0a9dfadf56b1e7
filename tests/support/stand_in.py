"""The programs of tests/stand_in/, which behave as if the machine had a GPU. Their timings mean nothing."""

from __future__ import annotations

import shutil
from dataclasses import dataclass
from pathlib import Path

from program import PRL

# This folder also has gpu_kernels and gpu_learning.
FOLDER = PRL.parent / "tests" / "stand_in"
STAND_IN = FOLDER / "prl"
TORCH_CUDA = FOLDER / "torch" / "libtorch_cuda.so"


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
