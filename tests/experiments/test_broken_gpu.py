"""A fault of the GPU's driver or of LibTorch becomes the reason of the GPU's rows, and stops nothing else."""

import shutil
import subprocess

import pytest
from program import PRL
from small_task import status_of
from stand_in import FOLDER

from prl.study.machine.build import describe_build
from prl.study.machine.software import NO_GPU, missing_gpu

ABORTS = """#include <stdio.h>
#include <stdlib.h>
__attribute__((constructor)) static void load(void) { fputs("planted fault\\n", stderr); abort(); }"""


@pytest.fixture(autouse=True)
def stand_in_driver(monkeypatch):
    monkeypatch.setenv("LD_LIBRARY_PATH", str(FOLDER / "driver"))


@pytest.mark.parametrize(("fault", "cause"), [("803", "803"), ("-1", "Aborted"), ("-2", "failed")])
def test_a_broken_driver_is_named_before_measuring_and_in_the_rows(monkeypatch, tmp_path, capsys, fault, cause):
    monkeypatch.setenv("PRL_STAND_IN_FAULT", fault)
    assert cause in missing_gpu(describe_build(PRL), {})
    assert status_of("--profile=quick", "--dry-run", f"--prl={PRL}", f"--output={tmp_path}") == 0
    assert cause in capsys.readouterr().err


def test_a_driver_without_a_device_is_no_fault(monkeypatch):
    monkeypatch.setenv("PRL_STAND_IN_GPUS", "0")
    assert missing_gpu(describe_build(PRL), {}) == NO_GPU


def test_a_crash_of_libtorch_leaves_the_description_of_the_build(tmp_path):
    shutil.copy(PRL, tmp_path)
    (tmp_path / "lib").mkdir()
    compiler = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", tmp_path / "lib/libprl_torch.so"]
    subprocess.run(compiler, input=ABORTS, text=True, check=True)
    build = describe_build(tmp_path / "prl")
    assert build.gpus and build.cells and "planted fault" in missing_gpu(build, {})
