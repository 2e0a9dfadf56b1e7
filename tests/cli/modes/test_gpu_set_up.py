"""What prl finds on a machine with a GPU, and which learner it then takes for --collect gpu. The GPU is a stand-in."""

import json
import subprocess

import pytest
from program import PRL, run, train
from record_schema import faults_of
from stand_in import FOLDER, STAND_IN, TORCH_CUDA, torch_folder, train_on_stand_in, without_libtorch

ON_GPU = "--collect gpu --env CartPole-v1 --hidden 64,64 --rounds 1"
LARGE = "--envs 64 --steps-per-round 1024"
OLD_DRIVER = {"PRL_STAND_IN_DRIVER": "12040"}


def listed(folder, program=STAND_IN, **variables):
    outcome = run(["list", "--json"], folder, program=program, environment=variables)
    assert outcome.status == 0, outcome.errors
    return json.loads(outcome.output)


def test_the_list_has_every_gpu(tmp_path):
    document = listed(tmp_path, PRL_STAND_IN_GPUS="3")
    gpu = document["gpu"]
    assert faults_of(document, "list") == []
    assert gpu["reason"] == gpu["learner_reason"] == gpu["cuda"]["reason"] == ""
    assert len(gpu["cuda"]["gpus"]) == 3 and "stand-in" in gpu["device"]["name"].lower()
    hidden = listed(tmp_path, CUDA_VISIBLE_DEVICES="")["gpu"]
    assert hidden["device"] is None and "CUDA_VISIBLE_DEVICES" in hidden["cuda"]["reason"]


def test_the_product_ignores_the_variables_of_the_stand_in(tmp_path):
    assert listed(tmp_path, PRL, PRL_STAND_IN_GPUS="3")["gpu"] == listed(tmp_path, PRL)["gpu"]


@pytest.mark.parametrize(
    ("options", "learner"),
    [
        (f"{LARGE} --epochs 1", "kernels"),
        (f"{LARGE} --algorithm a2c --checkpoint saved", "libtorch"),
        (f"{LARGE} --algorithm a2c --schedule pipelined", "processor"),
        (f"{LARGE} --algorithm trpo --epochs 1", "processor"),
    ],
)
def test_auto_takes_the_gpu_where_it_can_and_says_why(tmp_path, options, learner):
    words = f"train {ON_GPU} {options} --record run.json --progress plain".split()
    outcome = run(words, tmp_path, program=STAND_IN)
    assert outcome.status == 0, outcome.errors
    record = json.loads((tmp_path / "run.json").read_text())
    gpu = record["gpu"]
    assert gpu["learner"] == learner and faults_of(record, "train") == []
    assert gpu["learner_reason"] and gpu["learner_reason"] in outcome.errors and learner in outcome.errors


@pytest.mark.parametrize(
    ("options", "environments", "steps"),
    [
        ("", 2048, 32),
        ("--envs 256", 256, 32),
        ("--envs 8", 8, 256),
        ("--gpu-learner processor", 16, 128),
        ("--preset default", 16, 128),
    ],
)
def test_the_default_sizes_suit_the_place_that_learns(tmp_path, options, environments, steps):
    words = f"train --collect gpu --hidden 64 --epochs 1 --rounds 1 --final-episodes 0 --record run.json {options}"
    outcome = run(words.split(), tmp_path, program=STAND_IN)
    assert outcome.status == 0, outcome.errors
    configuration = json.loads((tmp_path / "run.json").read_text())["configuration"]
    assert (configuration["environments"], configuration["steps_per_round"]) == (environments, environments * steps)


def test_without_the_libtorch_library_the_cpu_learns(tmp_path):
    program = without_libtorch(tmp_path / "build")
    gpu = listed(tmp_path, program)["gpu"]
    assert gpu["reason"] == "" and "make build" in gpu["learner_reason"] and "make build" in gpu["cuda"]["reason"]
    gpu = train(tmp_path, ON_GPU, LARGE, "--algorithm a2c", program=program)["gpu"]
    assert gpu["learner"] == "processor" and "make build" in gpu["learner_reason"]
    for options in (f"{ON_GPU} --gpu-learner libtorch", "--device cuda --collect processes --workers 2"):
        outcome = run(["train", *options.split()], tmp_path, program=program)
        assert outcome.status == 1 and len(outcome.own_errors) == 1 and "make build" in outcome.errors


def test_a_driver_that_is_too_old_for_libtorch_is_named_with_both_versions(tmp_path):
    gpu = train_on_stand_in(tmp_path, ON_GPU, LARGE, "--algorithm a2c", **OLD_DRIVER)["gpu"]
    assert gpu["learner"] == "processor"
    reasons = [gpu["learner_reason"]]
    for options in (f"{ON_GPU} --gpu-learner libtorch", "--device cuda"):
        outcome = run(["train", *options.split()], tmp_path, program=STAND_IN, environment=OLD_DRIVER)
        assert outcome.status == 1
        reasons += outcome.own_errors
    assert len(reasons) == 3 and all("CUDA 13.0" in reason and "CUDA 12.4" in reason for reason in reasons)


@pytest.fixture
def packages(tmp_path):
    """A folder of Python packages with a torch of its own, which no search path of prl's libraries names."""
    folder = tmp_path / "site[1]"
    (folder / "torch" / "lib").mkdir(parents=True)
    for library in torch_folder().iterdir():
        (folder / "torch" / "lib" / library.name).symlink_to(library)
    return folder


def with_torch_of(packages):
    """Variables that make the product load that torch and the stand-in driver."""
    return {"LD_PRELOAD": str(packages / "torch/lib/libtorch_cpu.so"), "LD_LIBRARY_PATH": str(FOLDER / "driver")}


def test_the_cuda_library_is_found_beside_the_loaded_torch(tmp_path, packages):
    assert "without CUDA" in listed(tmp_path, PRL, **with_torch_of(packages))["gpu"]["cuda"]["reason"]
    (packages / "torch/lib" / TORCH_CUDA.name).symlink_to(TORCH_CUDA)
    assert listed(tmp_path, PRL, **with_torch_of(packages))["gpu"]["cuda"]["reason"] == ""


def compile_library(path, source, *needed):
    path.parent.mkdir(parents=True, exist_ok=True)
    command = ["cc", "-shared", "-fPIC", f"-Wl,-soname,{path.name}", "-o", path, "-xc", "-", "-xnone", *needed]
    subprocess.run(command, input=source, text=True, check=True)
    return path


def name_cuda_version(packages, version):
    (packages / "torch/version.py").write_text(f"__version__ = '2.13.0'\ncuda: Optional[str] = '{version}'\n")


def test_the_wheels_own_cublas_wins_over_the_systems(tmp_path, packages):
    name_cuda_version(packages, "13.0")
    new = compile_library(packages / "nvidia/cu13/lib/libcublas.so.13", "void newer(void) {}")
    old = compile_library(tmp_path / "toolkit/libcublas.so.13", "void older(void) {}")
    compile_library(packages / "torch/lib" / TORCH_CUDA.name, "void newer(void); void use(void) { newer(); }", new)
    variables = with_torch_of(packages)
    variables["LD_LIBRARY_PATH"] += f":{old.parent}"
    assert "finds no GPU" in listed(tmp_path, PRL, **variables)["gpu"]["cuda"]["reason"]
    new.unlink()
    assert "newer" in listed(tmp_path, PRL, **variables)["gpu"]["cuda"]["reason"]


@pytest.mark.parametrize(("version", "wanted", "left"), [("12.6", "cusparse", "cu13"), ("13.0", "cu13", "cusparse")])
def test_the_libraries_that_a_replaced_torch_left_behind_are_not_loaded(tmp_path, packages, version, wanted, left):
    name_cuda_version(packages, version)
    # cuSPARSE has this soname in CUDA 12 and in CUDA 13.
    needed = compile_library(packages / f"nvidia/{wanted}/lib/libcusparse.so.12", "void fits(void) {}")
    compile_library(packages / f"nvidia/{left}/lib/libcusparse.so.12", "void other(void) {}")
    compile_library(packages / "torch/lib" / TORCH_CUDA.name, "void fits(void); void use(void) { fits(); }", needed)
    assert "finds no GPU" in listed(tmp_path, PRL, **with_torch_of(packages))["gpu"]["cuda"]["reason"]
