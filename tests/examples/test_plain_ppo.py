"""build/plain_ppo learns, its modes agree, and it refuses wrong options. plain_update_test.cpp checks its update."""

import os
import re
import subprocess

import pytest
from program import PRL, ROOT, missing_gpu, run

from prl.mpi_launcher import launcher_of

PLAIN = PRL.with_name("plain_ppo")


def plain(folder, words, ranks=0):
    launcher = launcher_of(PLAIN).on_this_host(ranks) if ranks else ()
    return run(words.split(), folder, program=PLAIN, launcher=launcher)


def digest(folder, words, ranks=0):
    outcome = plain(folder, f"--rounds 2 {words}", ranks)
    assert outcome.status == 0, outcome.errors
    return outcome.output.split()[-1]


def test_all_modes_on_the_cpu_end_with_the_serial_weights(tmp_path):
    serial = digest(tmp_path, "")
    assert digest(tmp_path, "--mode threads --workers 3 --step-ms 0.01") == serial
    assert digest(tmp_path, "--mode processes --workers 3 --step-cpu-ms 0.01") == serial
    assert digest(tmp_path, "--mode mpi", ranks=3) == serial
    assert digest(tmp_path, "--seed 2") != serial


def test_the_threads_mode_has_one_thread_for_each_worker():
    words = [PLAIN, "--mode", "threads", "--workers", "3", "--step-ms", "0.1"]
    unlimited = {name: value for name, value in os.environ.items() if not name.endswith("_NUM_THREADS")}
    with subprocess.Popen(words, stdout=subprocess.PIPE, env=unlimited) as process:
        process.stdout.readline()
        threads = len(os.listdir(f"/proc/{process.pid}/task"))
        process.kill()
    assert threads <= 3


def test_a_step_that_computes_takes_its_cpu_time(tmp_path):
    """Load can only lengthen a run. Without the option, a round takes about a third of this time."""
    before = os.times().children_user + os.times().children_system
    outcome = plain(tmp_path, "--rounds 1 --step-cpu-ms 1")
    assert os.times().children_user + os.times().children_system - before >= 2.048
    collecting_seconds = float(outcome.output.splitlines()[1].split()[2])
    assert collecting_seconds >= 2.048


def test_it_learns_to_swing_the_pendulum_up(tmp_path):
    """Random torques earn about -1,200."""
    outcome = plain(tmp_path, "--rounds 11")
    returns = [float(text) for text in re.findall(r"^ *\d+ +(-\d+\.\d)", outcome.output, re.MULTILINE)]
    assert returns[0] < -1000
    assert returns[-1] > -850


@pytest.mark.parametrize(
    ("words", "named"),
    [
        ("--mode thread", "--mode"),
        ("--mode threads --workers 17", "--workers"),
        ("--workers 2", "--mode"),
        ("--step-ms nan", "--step-ms"),
        ("--step-cpu-ms nan", "--step-cpu-ms"),
        ("--step-cpu-ms -1", "--step-cpu-ms"),
        ("--mode mpi --workers 2", "mpirun"),
    ],
)
def test_a_wrong_option_is_named(tmp_path, words, named):
    outcome = plain(tmp_path, words)
    assert outcome.status != 0
    assert named in outcome.errors
    assert not outcome.output


def test_without_a_gpu_it_says_so(tmp_path):
    if not missing_gpu():
        pytest.skip("this machine has a GPU")
    outcome = plain(tmp_path, "--mode gpu")
    assert outcome.status == 1
    assert "CUDA" in outcome.errors


def test_it_includes_no_header_of_prl():
    folder = ROOT / "examples/plain_ppo"
    included = {name for file in folder.glob("*pp") for name in re.findall(r'#include "(.*)"', file.read_text())}
    assert included == {file.name for file in folder.glob("*.hpp")}
