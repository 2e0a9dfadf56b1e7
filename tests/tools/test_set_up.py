"""What the set-up decides from the machine that it finds."""

import os
import shutil
import subprocess
import sys

import pytest
from program import ROOT


@pytest.mark.parametrize("has_torch", [False, True])
def test_the_torch_wheel_is_left_out_only_for_a_prefix_that_has_libtorch(tmp_path, has_torch):
    if has_torch:
        (tmp_path / "share/cmake/Torch").mkdir(parents=True)
        (tmp_path / "share/cmake/Torch/TorchConfig.cmake").touch()
    words = ["make", "-nB", "prerequisites", f"CMAKE_ARGS=-DCMAKE_PREFIX_PATH='/missing;{tmp_path}'"]
    planned = subprocess.check_output(words, cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True)
    assert ("requirements-torch.txt" in planned) != has_torch


def test_the_named_python_counts_ccache_is_optional_and_mpich_is_named(tmp_path):
    for name in ("c++", "cmake", "ninja", "pkg-config", "mpirun", "mpicc"):
        (tmp_path / name).write_text("#!/bin/sh\necho HYDRA build details\n")
        (tmp_path / name).chmod(0o755)
    words = [shutil.which("bash"), ROOT / "tools/system_packages.sh", tmp_path / "log"]
    done = subprocess.run(
        words, env={"PATH": str(tmp_path), "PYTHON": sys.executable}, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0 and "Open MPI" in done.stderr
