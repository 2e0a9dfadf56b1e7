"""experiments/gpu.sh and its notebook, in a checkout whose cmake only copies programs that print scripted rows."""

import json
import os
import shlex
import signal
import subprocess
import sys
import tarfile

import pytest
from fake_tools import fake_nvcc, fake_nvidia_smi, script, with_path
from program import PRL, ROOT
from stand_in import FOLDER, TORCH_CUDA, torch_folder

from prl.report.command import write_report
from prl.report.records import load_records
from prl.study.machine.gpu import read_kernels

WORK = "rollout_64x64/CartPole-v1/environments:256"
CHECK = {"name": "check/vtrace", "run_type": "check", "error_occurred": False, "difference": 0}
TIMINGS = [
    {"name": name, "run_type": "iteration", "real_time": 1e6, "time_unit": "ns", "steps/s": rate}
    for name, rate in ((f"cpu/{WORK}", 1e6), (f"cpu_all_cores/{WORK}", 4e6), (WORK, 28e6))
]
CMAKE = """echo "$@" >>cmake.log
case $1 in --build) echo 'Building a kernel'; cp programs/* build-kernels/ ;; esac"""
HANGS = "exec sleep 600"


def program_of(checkout, rows, ending="", device="Scripted GPU", name="gpu_kernels"):
    context = [{"context": {"device": device, "compiler": "12", "num_cpus": 4}}] if name == "gpu_kernels" else []
    lines = [f"echo {shlex.quote(json.dumps(entry))} >&2" for entry in (*context, *rows)]
    script(checkout / "programs" / name, "\n".join([*lines, ending]))


@pytest.fixture
def checkout(tmp_path):
    for name in ("experiments", "python", "tools"):
        (tmp_path / name).symlink_to(ROOT / name)
    fake_nvcc(tmp_path / "bin/nvcc")
    fake_nvidia_smi(tmp_path, ["7.5"])
    script(tmp_path / "bin/cmake", CMAKE)
    # Like the Python of a machine that has only the kernels, this one has no packages.
    script(tmp_path / "bin/python3", f'exec {sys.executable} -S "$@"')
    program_of(tmp_path, [CHECK, *TIMINGS])
    return tmp_path


def run_script(checkout, *words, **variables):
    command = [checkout / "experiments/gpu.sh", *words]
    return subprocess.run(command, env=with_path(checkout, **variables), capture_output=True, text=True)


def packed_document(archive):
    with tarfile.open(archive) as members:
        return json.load(members.extractfile("gpu_kernels.json"))


def test_a_whole_run_leaves_the_figures_and_a_packed_result_that_the_report_opens(checkout):
    done = run_script(checkout, JOBS="3")
    assert done.returncode == 0, done.stderr
    assert "Building a kernel" in done.stdout
    configure, *builds = (checkout / "cmake.log").read_text().splitlines()
    assert "--fresh" in configure and all("--parallel 3" in build for build in builds)
    document = read_kernels(checkout / "results/default/records")
    assert document["benchmarks"] == [CHECK, *TIMINGS] and document["context"]["unfinished"] == []
    archive = checkout / "results/gpu/packed.tar.xz"
    assert packed_document(archive) == document
    write_report(archive, checkout / "report")
    assert "7.00" in (checkout / "report/report.md").read_text()


def test_the_time_limit_keeps_the_finished_rows_and_the_earlier_result(checkout):
    assert run_script(checkout, "out").returncode == 0
    program_of(checkout, [], HANGS)
    done = run_script(checkout, "out", GPU_SECONDS="1")
    assert done.returncode == 1 and "GPU_SECONDS" in done.stderr
    assert len(packed_document(checkout / "out/gpu/packed.tar.xz")["benchmarks"]) == 4
    program_of(checkout, [CHECK], "kill -SEGV $$")
    assert run_script(checkout, "out").returncode == 1
    assert packed_document(checkout / "out/gpu/packed.tar.xz")["benchmarks"] == [CHECK]
    assert len(packed_document(checkout / "out/gpu/earlier-packed.tar.xz")["benchmarks"]) == 4


@pytest.mark.parametrize(("number", "status"), [(signal.SIGKILL, -9), (signal.SIGTERM, 130)])
def test_rows_are_shown_and_saved_while_the_program_still_runs(checkout, number, status):
    program_of(checkout, [CHECK, *TIMINGS], HANGS)
    command = [checkout / "experiments/gpu.sh", "out"]
    with subprocess.Popen(command, env=with_path(checkout), stdout=subprocess.PIPE, start_new_session=True) as child:
        next(line for line in child.stdout if line.startswith(WORK.encode()))
        os.killpg(child.pid, number)
        child.communicate()
    assert child.returncode == status
    document = packed_document(checkout / "out/gpu/packed.tar.xz")
    assert document["benchmarks"] == [CHECK, *TIMINGS] and document["context"]["unfinished"]
    assert read_kernels(checkout / "out") == document


def test_a_failed_check_is_packed_and_fails_the_command_and_a_failed_libtorch_does_not(checkout):
    script(checkout / "bin/python3", f'[ "$1" != - ] || exec echo /torch -DABI\nexec {sys.executable} -S "$@"')
    program_of(checkout, [CHECK | {"name": "check/in_place"}], "exit 2", name="gpu_learning")
    assert run_script(checkout, "out").returncode == 0
    document = read_kernels(checkout / "out")
    assert document["benchmarks"][-1]["name"] == "check/in_place" and len(document["context"]["unfinished"]) == 1
    program_of(checkout, [CHECK | {"error_occurred": True}], "exit 1")
    done = run_script(checkout, "out")
    assert done.returncode == 1 and CHECK["name"] in done.stderr
    assert packed_document(checkout / "out/gpu/packed.tar.xz")["benchmarks"][0]["error_occurred"]


def test_a_stand_in_is_marked_and_its_timings_are_neither_printed_nor_packed(checkout):
    program_of(checkout, [CHECK, *TIMINGS], device="Stand-in")
    done = run_script(checkout, "out")
    assert done.returncode == 0 and "steps/s" not in done.stdout
    (archive,) = (checkout / "out/gpu").glob("*.tar.xz")
    document = packed_document(archive)
    assert "stand-in" in archive.name and document["context"]["stand_in"] and document["benchmarks"] == [CHECK]


def test_the_real_checks_pass_on_the_stand_in_device_and_are_packed_as_a_stand_ins(checkout):
    script(checkout / "programs/gpu_kernels", f"exec {shlex.quote(str(FOLDER / 'gpu_kernels'))}")
    command = [checkout / "experiments/gpu.sh", "out"]
    with subprocess.Popen(command, env=with_path(checkout), stdout=subprocess.PIPE) as child:
        # The later rows have a GPU's sizes, which would take the CPU hours.
        next(line for line in child.stdout if line.startswith(b"check/rollout_64x64/"))
        child.terminate()
        child.communicate()
    (archive,) = (checkout / "out/gpu").glob("*.tar.xz")
    document = packed_document(archive)
    assert "stand-in" in archive.name and document["context"]["stand_in"]
    assert len(document["benchmarks"]) >= 2 and not any(row["error_occurred"] for row in document["benchmarks"])


def test_without_nvcc_libtorchs_learners_are_checked_and_packed(checkout):
    torch_folder()
    if "san" in PRL.parent.name:
        pytest.skip("a sanitizer must be the first library that is loaded")
    (checkout / "tools").unlink()
    script(checkout / "tools/find_nvcc.sh", "true")
    refused = run_script(checkout, "out", JOBS="1")
    assert refused.returncode == 1 and "nvcc" in refused.stderr and "torch" in refused.stderr

    script(checkout / "bin/python3", f'[ "$1" != - ] || exec echo /torch -DABI\nexec {sys.executable} -S "$@"')
    # The product's own program gets the stand-ins for the driver and LibTorch, but none for the kernels.
    learning = shlex.join(["env", f"LD_PRELOAD={TORCH_CUDA}", str(PRL.parent / "gpu_learning")])
    script(checkout / "programs/gpu_learning", f"exec {learning}")
    done = run_script(checkout, "out", JOBS="1")
    assert done.returncode == 0 and "nvcc" in done.stderr, done.stdout + done.stderr
    assert "-DPRL_CUDA=OFF" in (checkout / "cmake.log").read_text()
    (archive,) = (checkout / "out/gpu").glob("*.tar.xz")
    document = packed_document(archive)
    differences = {row["name"]: row["difference"] for row in document["benchmarks"]}
    assert all(differences[f"check/{algorithm}_learner_64x64"] > 0 for algorithm in ("ppo", "dqn", "sac"))
    assert document["context"]["unfinished"] == []
    write_report(archive, checkout / "report")


@pytest.mark.parametrize("failing", ["-DPRL_CUDA=ON", "--target gpu_kernels"])
def test_an_nvcc_that_fails_is_no_worse_than_none(checkout, failing):
    script(checkout / "bin/cmake", f'case "$*" in *"{failing}"*) echo "version 11.5"; exit 1 ;; esac\n{CMAKE}')
    script(checkout / "bin/python3", f'[ "$1" != - ] || exec echo /torch -DABI\nexec {sys.executable} -S "$@"')
    context = {"context": {"device": "Scripted GPU", "compiler": "12", "num_cpus": 4}}
    program_of(checkout, [context, CHECK], name="gpu_learning")
    done = run_script(checkout, "out")
    assert done.returncode == 0 and "11.5" in done.stderr, done.stderr
    assert packed_document(checkout / "out/gpu/packed.tar.xz")["benchmarks"] == [CHECK]
    assert run_script(checkout, "out", GPU_KERNELS="host").returncode == 1


def test_without_a_device_nothing_is_written(checkout):
    script(checkout / "programs/gpu_kernels", "echo 'not run: no CUDA device' >&2; exit 3")
    done = run_script(checkout, "out")
    assert done.returncode == 0 and "no CUDA device" in done.stdout
    assert not list((checkout / "out").iterdir())


@pytest.mark.parametrize(
    ("capability", "variables", "named"),
    [("7.0", {}, "7.5"), ("8.0", {"GPU_SECONDS": "5m"}, "GPU_SECONDS"), ("8.0", {"JOBS": "0"}, "JOBS")],
)
def test_an_old_gpu_and_bad_settings_are_refused_before_the_build(checkout, capability, variables, named):
    fake_nvidia_smi(checkout, [capability])
    done = run_script(checkout, **variables)
    assert done.returncode == 1 and named in done.stderr
    assert not (checkout / "cmake.log").exists()


def test_the_notebook_runs_the_script_and_compares_the_gpu_with_all_cores(checkout):
    cells = json.loads((ROOT / "examples/gpu.ipynb").read_text())["cells"]
    code = "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")
    command = [sys.executable, "-S", "-c", code]
    lines = subprocess.check_output(command, cwd=checkout, env=with_path(checkout), text=True).splitlines()
    assert "Building a kernel" in lines
    assert lines[-2].split()[-2:] == ["7", "28"]
    assert lines[-1].endswith("gpu-results/gpu/packed.tar.xz")


# The runner of the study, with the records of tests/support/synthetic.py.
PRL_WITH_GPU = f"""
import sys
sys.path.insert(0, "{ROOT}/tests/support")
import fake_prl, synthetic
listing = synthetic.listing() | {{"cells": [], "gpu": {{"reason": "", "learner_reason": "{ROOT}/lib is missing"}}}}
synthetic.listing = lambda: listing
make_record = synthetic.make_record

def with_gpu(words):
    if "--rounds" in words and "--learner-threads" in words:
        place = words.index("--learner-threads")
        del words[place : place + 2]
    record = make_record(words)
    record["seconds"].setdefault("collect", 0.001)
    if "gpu" in words:
        record["gpu"] = {{"device": "Scripted GPU", "kernel_seconds": 0.0}}
    return record

synthetic.make_record = with_gpu
sys.exit(fake_prl.main())
"""


def test_a_built_prl_adds_the_study_to_the_packed_result_but_no_run_of_a_stand_in_is_read(checkout):
    script(checkout / ".venv/bin/python", f'exec {sys.executable} "$@"')
    script(checkout / "build/prl", f'exec {sys.executable} -c {shlex.quote(PRL_WITH_GPU)} "$@"')
    done = run_script(checkout, "out", PYTHON="python3", GPU_PROFILE="smoke")
    assert done.returncode == 0, done.stdout + done.stderr
    archive = checkout / "out/gpu/packed.tar.xz"
    records = load_records(archive)
    assert records.gpu_kernels["context"]["unfinished"] == []
    assert {"gpu.speed-cartpole-all-cores", "gpu.speed-cartpole-gpu-kernels"} <= records.runs.keys()
    assert all(cell.startswith("gpu.") for cell in records.runs)
    write_report(archive, checkout / "report")
    assert "all cores" in (checkout / "report/report.md").read_text()

    (checkout / "stand-in").mkdir()
    with tarfile.open(archive) as members:
        for member in members:
            text = members.extractfile(member).read().decode()
            assert str(checkout) not in text and str(ROOT) not in text
            (checkout / "stand-in" / member.name).write_text(text.replace("Scripted GPU", "Stand-in"))
    on_cpu = {cell for cell in records.runs if records.cell(cell)["collect"] != "gpu"}
    assert load_records(checkout / "stand-in").runs.keys() == on_cpu
