"""A fault in the build of the GPU kernels does not cost the program."""

import shutil
import subprocess

import pytest
from fake_tools import fake_nvidia_smi, script, with_path
from program import ROOT

# Commands that succeed or fail take the compilers' place.
SCRIPTED_PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(scripted LANGUAGES NONE)
set(PRL_CUDA AUTO CACHE STRING "")
set(PRL_CUDA_ARCHITECTURES "" CACHE STRING "")
add_custom_target(prl COMMAND ${PROGRAM})
if(NOT PRL_CUDA STREQUAL "OFF")
  add_custom_target(prl_cuda COMMAND ${KERNELS})
  add_dependencies(prl prl_cuda)
endif()
"""
REAL_PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(real LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 20)
include({ROOT}/cmake/Cuda.cmake)
message(STATUS "version=${{prl_cuda_version}}.")
"""
NVCC = subprocess.check_output([ROOT / "tools/find_nvcc.sh"], text=True).strip()


@pytest.mark.parametrize(
    ("options", "succeeds", "setting"),
    [
        ("-DKERNELS=true -DPROGRAM=true", True, "AUTO"),
        ("-DKERNELS=false -DPROGRAM=true", True, "OFF"),
        ("-DKERNELS=true -DPROGRAM=false", False, "AUTO"),
        ("-DKERNELS=false -DPROGRAM=true -DPRL_CUDA=ON", False, "ON"),
        ("-DKERNELS=false -DPROGRAM=true -DPRL_CUDA_ARCHITECTURES=80", False, "AUTO"),
    ],
)
def test_make_omits_only_failing_kernels_that_nobody_asked_for(tmp_path, options, succeeds, setting):
    (tmp_path / "CMakeLists.txt").write_text(SCRIPTED_PROJECT)
    for name in ("tools", "CMakePresets.json"):
        (tmp_path / name).symlink_to(ROOT / name)
    make = ["make", "-f", ROOT / "Makefile", "prl", "program_targets=prl", f"CMAKE_ARGS={options}"]
    make += ["packages=", "python_packages=", "libtorch="]
    done = subprocess.run(make, cwd=tmp_path, env=with_path(tmp_path), capture_output=True, text=True)
    assert (done.returncode == 0) == succeeds, done.stderr
    assert ("warning" in done.stderr) == (setting == "OFF")
    assert f"PRL_CUDA:STRING={setting}\n" in (tmp_path / "build/CMakeCache.txt").read_text()


def configure_with_host_compiler(folder, text):
    fake_nvidia_smi(folder, ["8.6"])
    host = script(folder / "host/g++", f'{text}\nexec {shutil.which("g++")} "$@"')
    (folder / "CMakeLists.txt").write_text(REAL_PROJECT)
    variables = with_path(folder, CUDAHOSTCXX=str(host))
    # A named compiler spares CMake's own search, which takes seconds.
    cmake = ["cmake", "-GNinja", "-Bbuild", f"-DCMAKE_CUDA_COMPILER={NVCC}"]
    return subprocess.run(cmake, cwd=folder, env=variables, capture_output=True, text=True)


@pytest.mark.skipif(not NVCC, reason="nvcc is missing")
def test_a_host_compiler_without_cpp20_is_found_while_configuring(tmp_path):
    done = configure_with_host_compiler(tmp_path, 'case "$*" in *c++20*) echo "knows no C++20" >&2; exit 1 ;; esac')
    assert done.returncode == 0 and "version=." in done.stdout
    assert "knows no C++20" in " ".join(done.stderr.split())


@pytest.mark.skipif(not NVCC, reason="nvcc is missing")
def test_the_host_compilers_libstdcxx_stays_out_of_the_link(tmp_path):
    # This library lacks every symbol, as an older one lacks some.
    (tmp_path / "old").mkdir()
    (tmp_path / "old/libstdc++.so").write_text("INPUT(-lm)\n")
    done = configure_with_host_compiler(tmp_path, f"export LIBRARY_PATH={tmp_path}/old")
    assert done.returncode == 0 and "version=." not in done.stdout, done.stderr
