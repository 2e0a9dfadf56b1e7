"""What depends on the machine, on laptops, desktops and servers that are imitated."""

import json
import re
from pathlib import Path

import pytest
from imitated_machine import imitated
from program import PRL, run, serial_digest, train

from prl.study.machine.build import describe_build
from prl.study.machine.software import missing_memory_for_module

MACHINES = [(0, 1), (1, 0), (6, 0), (8, 0), (2, 8), (6, 8), (0, 64)]


@pytest.mark.parametrize("cores", MACHINES, ids=str)
def test_the_cores_are_divided_among_any_number_of_workers(tmp_path, cores):
    name = "parallel_core_share_test"
    # Only a release build compiles a folder's tests as one program.
    group = PRL.parent / "tests/parallel_tests"
    program = group if group.exists() else group.with_name(name)
    outcome = run(["--filenames-as-tags", f"[#{name}]"], tmp_path, program=program, environment=imitated(*cores))
    assert outcome.status == 0, outcome.output


@pytest.mark.parametrize("cores", MACHINES, ids=str)
def test_workers_give_the_serial_result(tmp_path, cores):
    record = train(tmp_path, "--rounds 1 --collect processes --workers 4", environment=imitated(*cores))
    assert record["parameters_digest"] == serial_digest(tmp_path, "--rounds 1")
    assert record["machine"]["physical_cores"] == sum(cores)
    assert record["oversubscribed"] == (sum(cores) < 4)


def test_plans_obey_a_memory_limit(tmp_path, monkeypatch):
    (tmp_path / "limit").write_text(str(10**9))
    monkeypatch.setenv("FAKE_MEMORY_MAX", str(tmp_path / "limit"))
    for name, value in imitated(8).items():
        monkeypatch.setenv(name, value)
    build = describe_build(PRL)
    assert build.machine["memory_bytes"] == 10**9
    assert missing_memory_for_module(build, 8)
    assert not missing_memory_for_module(build, 1)


@pytest.mark.parametrize(("name", "threads", "warns"), [("gym:", 4, True), ("gym:", 2, False), ("", 4, False)])
@pytest.mark.parametrize("variable", ["OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS"])
def test_python_threads_that_outnumber_the_cores_get_a_warning(tmp_path, variable, name, threads, warns):
    variables = imitated(0, 4) | {variable: str(threads)}
    record = train(tmp_path, f"--env {name}CartPole-v1 --rounds 1 --collect threads --workers 2", environment=variables)
    assert any(variable in warning for warning in record["warnings"]) == warns


def test_the_distance_of_cores_that_never_run_together_is_left_out(tmp_path):
    # The real mask is set before the imitation is loaded.
    variables = [f"{name}={value}" for name, value in imitated(0, 2).items()]
    real_cpu = re.search(r"Cpus_allowed_list:\s*(\d+)", Path("/proc/self/status").read_text())[1]
    launcher = ["env", "-u", "LD_PRELOAD", "taskset", "-c", real_cpu, "env", *variables]
    outcome = run([], tmp_path, program=PRL.with_name("core_distance"), launcher=launcher)
    assert json.loads(outcome.output) == {"round_trip_seconds": [], "speed_together": []}
