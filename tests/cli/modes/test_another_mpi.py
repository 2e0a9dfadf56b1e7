"""Another MPI library comes first on the PATH. Scripts that fail stand in for its programs."""

import os
import subprocess

import pytest
from fake_tools import script
from program import ROOT, expect_usage_error, run, skip_without_open_mpi, train

from prl.bench.programs import mpirun
from prl.study.machine.software import missing_software

MPI = "--collect mpi --workers 2 --rounds 1"


@pytest.fixture(params=["link", "script"], autouse=True)
def other(request, tmp_path, monkeypatch):
    skip_without_open_mpi()
    folder = tmp_path / "other"
    for name in ("mpiexec.hydra", "mpiexec", "mpicc"):
        script(folder / name, "exit 9")
    if request.param == "link":
        (folder / "mpirun").symlink_to("mpiexec.hydra")
    else:
        script(folder / "mpirun", "exit 9")
    monkeypatch.setenv("PATH", str(folder), prepend=os.pathsep)
    return folder


def test_prl_and_the_benchmarks_start_open_mpi(tmp_path):
    assert not missing_software({"collect": "mpi"})
    assert len(train(tmp_path, MPI)["ranks"]) == 2
    assert len(train(tmp_path, MPI, launcher=mpirun(2))["ranks"]) == 2


def test_without_open_mpi_a_run_is_refused_and_not_planned(tmp_path, other, monkeypatch):
    monkeypatch.setenv("PATH", str(other))
    expect_usage_error(run(["train", *MPI.split()], tmp_path), str(other))
    assert missing_software({"collect": "mpi"})


def test_the_build_takes_open_mpi(tmp_path, other):
    (tmp_path / "CMakeLists.txt").write_text(f"""
        cmake_minimum_required(VERSION 3.25)
        project(finds_mpi C)
        include("{ROOT}/cmake/PreferOpenMpi.cmake")
        find_package(MPI REQUIRED)
    """)
    subprocess.run(["cmake", "-G", "Ninja", "."], cwd=tmp_path, check=True)
    assert str(other) not in (tmp_path / "CMakeCache.txt").read_text()
