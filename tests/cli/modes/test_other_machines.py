"""Launchers, schedulers, kernels and CPUs that differ from the one that runs the tests."""

import ctypes
import errno
import os
import resource
import signal
import struct
import subprocess

import pytest
from program import (
    LONG_WAIT,
    PRL,
    ROOT,
    SMALL,
    Program,
    mpirun,
    open_mpi_version,
    read_json,
    run,
    skip_without_open_mpi,
    train,
)
from record_schema import faults_of

MPI = ["--collect", "mpi", "--workers", "2", "--rounds", "1"]


@pytest.mark.skipif("FAKE_CPUS" in os.environ, reason="an imitated CPU mask is lost at exec")
def test_ranks_that_mpirun_binds_count_all_their_cores(tmp_path):
    if train(tmp_path, "--rounds 1")["machine"]["physical_cores"] < 2:
        pytest.skip("needs two cores")
    record = train(tmp_path, *MPI, launcher=["core" if word == "none" else word for word in mpirun(2)])
    assert record["machine"]["physical_cores"] == 2 and not record["oversubscribed"]
    first, second = (set(rank["cpus"]) for rank in record["ranks"])
    assert first and second and not first & second and faults_of(record, "train") == []


def test_two_workers_on_the_hardware_threads_of_one_core_are_oversubscribed(tmp_path):
    one_core = {"HWLOC_SYNTHETIC": f"core:1 pu:{max(os.sched_getaffinity(0)) + 1}"}
    record = train(tmp_path, "--collect threads --workers 2 --rounds 1", environment=one_core)
    assert record["machine"]["physical_cores"] == 1 and record["oversubscribed"]


@pytest.mark.parametrize("task", ["0", "1"])
def test_srun_without_pmi_is_refused(tmp_path, task):
    step = {"SLURM_NTASKS": "2", "SLURM_STEP_ID": "0", "SLURM_PROCID": task}
    outcome = run(["train", *MPI], tmp_path, environment=step)
    assert outcome.status == 2 and "--mpi=pmix" in outcome.errors


STEP = {"SLURM_NTASKS": "2", "SLURM_STEP_ID": "0", "SLURM_STEP_NUM_TASKS": "2", "SLURM_PROCID": "0"}


def test_tasks_of_srun_may_be_independent_runs(tmp_path):
    record = train(tmp_path, "--collect threads --workers 2 --rounds 1", environment=STEP)
    assert record["hosts"] == ["host0"] and "ranks" not in record


def test_a_command_in_the_shell_of_srun_is_no_task(tmp_path):
    step = {**STEP, "SLURM_PTY_PORT": "1", "PMIX_RANK": "0"}
    keyboard, terminal = os.openpty()
    with subprocess.Popen(["cat"], stdin=terminal, stderr=subprocess.DEVNULL) as shell, open(keyboard), open(terminal):
        typed = {**step, "SLURM_TASK_PID": str(shell.pid)}
        train(tmp_path, "--rounds 1", environment=typed)
        assert len(train(tmp_path, *MPI, environment=typed)["ranks"]) == 2
    # The task of a further srun inherits the port, but has no terminal.
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as task:
        assert (
            run(["train", "--rounds", "1"], tmp_path, environment={**step, "SLURM_TASK_PID": str(task.pid)}).status == 2
        )


@pytest.mark.parametrize("words", ["--rounds 1", "--algorithm q-learning --experience model"])
def test_a_launcher_of_another_library_is_named_as_the_cause(tmp_path, words):
    foreign = {"MV2_COMM_WORLD_SIZE": "2", "MV2_COMM_WORLD_RANK": "0"}
    foreign["OMPI_MCA_btl"] = "self"  # without its launcher, Open MPI 5 leaves its shared memory behind
    outcome = run(["train", "--collect", "mpi", "--workers", "2", *words.split()], tmp_path, environment=foreign)
    assert outcome.status == 1 and "does not match" in outcome.errors


@pytest.mark.skipif(open_mpi_version() != 4, reason="this library cannot spawn actors")
def test_actors_are_spawned_in_a_batch_job(tmp_path):
    """A learner that starts MPI alone gets PMIX_RANK from it, like a task of srun."""
    train(tmp_path, *MPI, "--schedule async --spawn-actors true", environment={"SLURM_NTASKS": "2"})


def test_the_daemons_of_a_slurm_job_outlive_sigterm(tmp_path):
    skip_without_open_mpi()
    scripts = {
        "mpirun": "exec env --default-signal=TERM ${OMPI_MCA_orte_launch_agent:-orted}",
        "orted": "kill -TERM $$; echo alive",
    }
    for name, text in scripts.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    job = {"SLURM_JOB_ID": "7", "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    assert run(["train", *MPI], tmp_path, environment=job).output.split() == ["alive"]


@pytest.mark.skipif(open_mpi_version() == 4, reason="this library can spawn actors")
def test_spawned_actors_are_refused_where_the_library_cannot_recover(tmp_path):
    outcome = run(["train", *MPI, "--schedule", "async", "--spawn-actors", "true"], tmp_path)
    assert outcome.status == 2 and "Open MPI 4" in outcome.errors


@pytest.mark.parametrize("cancelled", [False, True])
def test_the_slurm_script_saves_and_requeues_unless_cancelled(tmp_path, cancelled):
    for name, text in {"scontrol": 'echo "$@" >requeued', "trainer": f'unset SLURM_JOB_ID; exec "{PRL}" "$@"'}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    job = {
        "launcher": ["sh", "-c", 'shift; exec "$0" "$@"', str(ROOT / "examples/slurm.sh")],
        "environment": {
            "SLURM_JOB_ID": "7",
            "SLURM_NTASKS": "2",
            "SLURM_PROCID": "0",
            "PRL": "trainer",
            "PATH": f"{tmp_path}:{os.environ['PATH']}",
        },
    }
    program = Program([*SMALL, *LONG_WAIT, "--rounds", "4", "--cost-rounds", "3"], tmp_path, **job)
    program.await_condition(lambda: len(program.workers()) == 3, "start its ranks")
    program.await_rest()
    program.process.send_signal(signal.SIGTERM if cancelled else signal.SIGUSR1)
    program.finish()
    before = read_json(tmp_path / "run-7.json")["curve"]
    if cancelled:
        assert (tmp_path / "run-7.checkpoint").exists() and not (tmp_path / "requeued").exists()
        return
    assert (tmp_path / "requeued").read_text().split() == ["requeue", "7"]
    assert run([], tmp_path, **job).status == 0
    record = read_json(tmp_path / "run-7.json")
    assert record["curve"][: len(before)] == before
    assert record["parameters_digest"] == train(tmp_path, "--rounds 4")["parameters_digest"]


def test_a_run_is_saved_when_all_its_processes_are_signalled_in_a_long_update(tmp_path):
    """As scancel does. An mpirun that sees the signal kills its ranks within two seconds."""
    (tmp_path / "slow.c").write_text(
        "#define _GNU_SOURCE\n#include <dlfcn.h>\n#include <unistd.h>\n"
        "int rename(const char* from, const char* to) { static int left = 30; while (left-- > 0) usleep(100000);\n"
        '  return ((int (*)(const char*, const char*))dlsym(RTLD_NEXT, "rename"))(from, to); }\n'
    )
    subprocess.run(["cc", "-shared", "-fPIC", "-o", "slow.so", "slow.c"], cwd=tmp_path, check=True)
    words = ["train", *SMALL, *LONG_WAIT, *MPI, "--rounds", "4", "--cost-rounds", "3", "--checkpoint", "kept"]
    program = Program(words, tmp_path, environment={"LD_PRELOAD": str(tmp_path / "slow.so")})
    program.await_condition(lambda: len(program.workers()) == 2, "start its ranks")
    program.await_rest()
    for pid in program.members():
        os.kill(pid, signal.SIGTERM)
    program.finish()
    assert (tmp_path / "kept").exists()


def test_the_mpi_library_is_asked_for_its_version(tmp_path):
    (tmp_path / "five.c").write_text(
        "#include <string.h>\nint MPI_Get_library_version(char* text, int* length) {\n"
        '  *length = strlen(strcpy(text, "Open MPI v5.0.7, package: Debian")); return 0; }\n'
    )
    subprocess.run(["cc", "-shared", "-fPIC", "-o", "five.so", "five.c"], cwd=tmp_path, check=True)
    five = {"LD_PRELOAD": str(tmp_path / "five.so")}
    assert train(tmp_path, "--rounds 1", environment=five)["provenance"]["libraries"]["mpi"] == "5.0.7"
    outcome = run(["train", *MPI, "--schedule", "async", "--spawn-actors", "true"], tmp_path, environment=five)
    assert outcome.status == 2 and "Open MPI 4" in outcome.errors


@pytest.mark.parametrize("learners", ["none", "all-reduce"])
def test_the_memory_of_ranks_is_checked_before_they_take_it(tmp_path, learners):
    """Nothing is initialised yet, so the line that announces that is not there."""
    words = "--algorithm sac --env HalfCheetah-v5 --envs 2 --replay-capacity 2000000000"
    words += f" --hidden 1500,1500 --agreement {learners}"
    outcome = run(["train", *MPI, *words.split()], tmp_path)
    assert outcome.status == 2 and "--replay-capacity" in outcome.errors and "initialising" not in outcome.errors


def without_pidfd_open():
    """A seccomp filter for the child: system call 434 does not exist."""
    rules = [(0x20, 0, 0, 0), (0x15, 0, 1, 434), (0x06, 0, 0, 0x50000 | errno.ENOSYS), (0x06, 0, 0, 0x7FFF0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    prctl, no_new_privileges, seccomp = ctypes.CDLL(None).prctl, 38, 22
    assert prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert prctl(seccomp, 2, struct.pack("HP", len(rules), ctypes.addressof(code))) == 0


def test_processes_work_on_a_kernel_without_pidfd_open(tmp_path):
    for schedule in ("sync", "async"):
        record = train(
            tmp_path, f"--collect processes --workers 2 --rounds 2 --schedule {schedule}", prepare=without_pidfd_open
        )
        assert record["counts"]["rounds"] == 2
    study = ["--study", str(ROOT / "tests/stored/f21396c9/study.toml"), "--trials", "2", "--output", "found"]
    assert run(["tune", *study], tmp_path, prepare=without_pidfd_open).status == 0


@pytest.mark.skipif("san" in PRL.parent.name, reason="sanitizers need the address space")
@pytest.mark.parametrize(
    "words",
    [
        "--algorithm dqn --env CartPole-v1 --replay-capacity 100M",
        "--algorithm dqn --env CartPole-v1 --collect processes --workers 2 --agreement server --replay-capacity 100M",
        "--lag 1M",
        "--steps-per-round 80M",
        "--algorithm q-learning --experience pool --pool 100M",
    ],
)
def test_out_of_memory_names_the_option(tmp_path, words):
    outcome = run(
        ["train", *words.split()], tmp_path, prepare=lambda: resource.setrlimit(resource.RLIMIT_AS, (2**29, 2**29))
    )
    # On a machine with less memory than the estimate, the run is refused before it allocates.
    assert outcome.status in (1, 2) and words.split()[-2] in outcome.errors and "--hidden" not in outcome.errors


def test_no_gpu_is_asked_for_before_workers_are_forked(tmp_path):
    """NVIDIA's driver starts a thread in the process that asks. So does this torch::cuda::is_available()."""
    (tmp_path / "driver.c").write_text(
        "#include <pthread.h>\n#include <unistd.h>\nstatic void* rest(void* none) { for (;;) pause(); }\n"
        "int _ZN5torch4cuda12is_availableEv(void) { pthread_t t; return pthread_create(&t, 0, rest, 0) == 0; }\n"
    )
    library = tmp_path / "libtorch_cuda.so"
    subprocess.run(["cc", "-shared", "-fPIC", f"-Wl,-soname,{library.name}", "-o", library, "driver.c"], cwd=tmp_path)
    words = (
        f"--env py:{ROOT}/tests/support/image_envs.py:Noise --device cuda --collect processes --workers 2 --rounds 1"
    )
    outcome = run(["train", *SMALL, *words.split()], tmp_path, environment={"LD_PRELOAD": str(library)})
    # It gets as far as the first tensor on the device, which is not there.
    assert "forked" not in outcome.errors and "finds no GPU" not in outcome.errors
    assert outcome.status == 0 or "cuda" in outcome.errors.lower()


def test_an_assumed_number_of_cores_is_recorded_beside_the_real_one(tmp_path):
    real = train(tmp_path, "--rounds 1")["machine"]
    record = train(tmp_path, "--collect threads --workers 8 --rounds 1", environment={"PRL_ASSUME_CORES": "64"})
    assert "real_cores" not in real and not record["oversubscribed"] and faults_of(record, "train") == []
    assert (record["machine"]["physical_cores"], record["machine"]["real_cores"]) == (64, real["usable_cores"])
    for wrong in ("0", "8x", "-4", "99999999999"):
        outcome = run(["train", "--rounds", "1"], tmp_path, environment={"PRL_ASSUME_CORES": wrong})
        assert outcome.status == 2 and "PRL_ASSUME_CORES" in outcome.errors


@pytest.mark.parametrize(("local_rank", "speaks"), [("0", True), ("1", False)])
def test_under_pmi2_the_first_rank_of_each_host_names_an_error(tmp_path, local_rank, speaks):
    task = {"PMI_SIZE": "4", "PMI_RANK": "2", "SLURM_STEP_TASKS_PER_NODE": "2(x2)", "SLURM_LOCALID": local_rank}
    assert ("--envs" in run(["train", "--envs", "0"], tmp_path, environment=task).errors) == speaks
