"""Which nvcc the build takes and what it compiles for, with scripts in the place of nvcc and nvidia-smi."""

import os
import subprocess

import pytest
from fake_tools import NVCC_12, NVCC_13, fake_nvcc, fake_nvidia_smi, script, with_path
from program import ROOT

CHOOSE = f"""
cmake_minimum_required(VERSION 3.25)
include({ROOT}/cmake/CudaChoices.cmake)
prl_device_capabilities(capabilities)
prl_find_nvcc(nvcc fault)
prl_choose_cuda_code("${{nvcc}}" "${{capabilities}}" code names)
message(STATUS "${{code}}")
"""
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(kernels LANGUAGES NONE)
include({ROOT}/cmake/Cuda.cmake)
"""


def run(words, folder, **variables):
    return subprocess.run(words, cwd=folder, env=with_path(folder, **variables), capture_output=True, text=True)


def chosen_code(folder, known, devices, *options):
    fake_nvcc(folder / "bin/nvcc", known)
    fake_nvidia_smi(folder, devices)
    (folder / "choose.cmake").write_text(CHOOSE)
    return run(["cmake", *options, "-P", "choose.cmake"], folder)


@pytest.mark.parametrize(
    ("known", "devices", "option", "code"),
    [
        (NVCC_12, [], "", "75-virtual"),
        (NVCC_12, ["7.5"], "", "75"),
        (NVCC_13, ["12.0", "8.9", "8.9"], "", "89;120"),
        (NVCC_12, ["12.0"], "", "90-virtual"),
        (NVCC_13, ["7.0"], "", "75-virtual"),
        (NVCC_12, ["6.1", "8.6"], "", "86"),
        (NVCC_12, ["[N/A]"], "", "75-virtual"),
        (NVCC_12, ["8.6"], "80;90", "80;90-real"),
        (NVCC_12, [], "all", "75;80-real;90-real"),
        ((*NVCC_13, 103, 110, 121), [], "all", "75;80-real;90-real;100-real;110-real;120-real"),
    ],
)
def test_the_code_fits_the_devices_and_the_toolkit(tmp_path, known, devices, option, code):
    done = chosen_code(tmp_path, known, devices, f"-DPRL_CUDA_ARCHITECTURES={option}")
    assert done.stdout.split()[-1] == code, done.stderr
    assert ("Warning" in done.stderr) == bool({"6.1", "7.0"} & set(devices))


def test_a_capability_that_nvcc_lacks_is_refused_before_anything_is_compiled(tmp_path):
    done = chosen_code(tmp_path, NVCC_12, [], "-DPRL_CUDA_ARCHITECTURES=120")
    assert done.returncode != 0 and "120" in done.stderr and "89" in done.stderr


def test_cudacxx_comes_before_the_path_and_the_path_before_the_toolkits_folder(tmp_path):
    def found(**variables):
        words = [ROOT / "tools/find_nvcc.sh"]
        return subprocess.check_output(words, env={"PATH": str(tmp_path / "bin"), **variables}, text=True).strip()

    script(tmp_path / "bin/bash", 'exec /bin/bash "$@"')
    in_toolkit = fake_nvcc(tmp_path / "toolkit/bin/nvcc")
    assert found(CUDA_HOME=str(tmp_path / "toolkit")) == str(in_toolkit)
    if os.access("/usr/local/cuda/bin/nvcc", os.X_OK):
        assert found() == "/usr/local/cuda/bin/nvcc"
    on_path = fake_nvcc(tmp_path / "bin/nvcc")
    assert found(CUDA_HOME=str(tmp_path / "toolkit")) == str(on_path)
    assert found(CUDACXX=str(in_toolkit)) == str(in_toolkit)


@pytest.mark.parametrize(("version", "cause"), [("12.4", "unsupported GNU version"), ("11.8", "11.8")])
def test_an_nvcc_that_cannot_be_used_is_named_with_the_cause(tmp_path, version, cause):
    fake_nvcc(tmp_path / "bin/nvcc", version=version)
    fake_nvidia_smi(tmp_path, ["8.6"])
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    done = run(["cmake", "-GNinja", "-Bbuild", "-DPRL_CUDA=ON"], tmp_path)
    message = " ".join(done.stderr.split())
    assert done.returncode != 0 and cause in message
    assert ("12 or later" in message) == (version == "11.8")


def test_make_warns_of_a_gpu_without_kernels_and_configures_again_for_another_nvcc(tmp_path):
    fake_nvcc(tmp_path / "bin/nvcc")
    fake_nvidia_smi(tmp_path, ["8.6"])
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    for name in ("tools", "CMakePresets.json"):
        (tmp_path / name).symlink_to(ROOT / name)
    make = ["make", "-f", ROOT / "Makefile", "build/configured.stamp", "packages=", "python_packages=", "libtorch="]
    first = run(make, tmp_path)
    assert first.returncode == 0 and "unsupported GNU version" in " ".join(first.stderr.split())
    assert run(make, tmp_path).stderr == ""
    other = fake_nvcc(tmp_path / "old/nvcc", version="11.8")
    assert "11.8" in run(make, tmp_path, CUDACXX=str(other)).stderr


def test_a_compiler_that_is_too_old_is_refused_by_its_version(tmp_path):
    old = script(tmp_path / "bin/old-g++", 'exec g++ -U__GNUC__ -D__GNUC__=10 "$@"')
    done = run(["cmake", "-GNinja", "-S", ROOT, "-Bbuild", f"-DCMAKE_CXX_COMPILER={old}"], tmp_path)
    assert done.returncode != 0 and "GCC 11" in " ".join(done.stderr.split())
