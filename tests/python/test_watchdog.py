"""No program outlives the killed process that started it."""

import os
import shutil
import signal
import subprocess
import sys
from contextlib import contextmanager, suppress

import psutil
import pytest
from patience import eventually
from program import PRL, ROOT

from prl.process_tree import living

ENDLESS = 'env = "CartPole-v1", steps = "100M", step-cost = "wait:1ms", workers = 2'
LAUNCHER = """
import sys
from prl.launcher import Child
with Child(sys.argv[2:], 1e6, interrupt=sys.argv[1] == "interrupt") as child:
    child.finish()
"""
# Its children ignore signals, and leave their parent, their session and their variables behind.
STUBBORN = """
trap '' INT TERM
(setsid sh -c 'echo $$ > alone; exec sleep 1000' &)
(env -i sh -c 'echo $$ > bare; exec sleep 1000' &)
env -i setsid sh -c 'echo $$ > both; exec sleep 1000' &
wait
"""


@contextmanager
def started(folder, *words):
    """A Python process, and a function that lists all living processes in its folder."""

    def processes():
        found = [one for one in psutil.process_iter(["cwd", "cmdline"]) if one.info["cwd"] == str(folder)]
        return [one for one in found if living([one.pid])]

    environment = os.environ | {"PYTHONPATH": str(ROOT / "python"), "PRL_PROGRAM": str(PRL), "PRL_ASSUME_CORES": "2"}
    with subprocess.Popen([sys.executable, *words], cwd=folder, env=environment, start_new_session=True) as parent:
        try:
            yield parent, processes
        finally:
            for process in processes():
                with suppress(psutil.Error):
                    process.kill()


def trainings(processes):
    """The processes of runs, without those that only check options."""
    commands = [one.info["cmdline"] or [] for one in processes()]
    return [words for words in commands if words[1:2] == ["train"] and "--record" in " ".join(words)]


@pytest.mark.parametrize("kill", [os.kill, os.killpg])
def test_stubborn_grandchildren_end(tmp_path, kill):
    with started(tmp_path, "-c", LAUNCHER, "interrupt", "sh", "-c", STUBBORN) as (parent, processes):
        assert eventually(lambda: all((tmp_path / name).exists() for name in ("alone", "bare", "both")))
        kill(parent.pid, signal.SIGKILL)
        assert eventually(lambda: not processes())


def test_a_program_that_must_not_be_interrupted_runs_no_handler(tmp_path):
    script = "trap 'touch handled' INT TERM; touch ready; sleep 1000 & wait"
    with started(tmp_path, "-c", LAUNCHER, "kill", "sh", "-c", script) as (parent, processes):
        assert eventually((tmp_path / "ready").exists)
        parent.kill()
        assert eventually(lambda: not processes())
    assert not (tmp_path / "handled").exists()


@pytest.mark.parametrize(("place", "count"), [("threads", 1), ("processes", 2), ("mpi", 2)])
def test_a_studys_trainings_end(tmp_path, place, count):
    if place == "mpi" and not shutil.which("mpirun"):
        pytest.skip("needs mpirun")
    (tmp_path / "s.toml").write_text(f'[groups.g]\nreplicates = 1\ncells.a = {{{ENDLESS}, collect = "{place}"}}\n')
    words = ["-m", "prl", "reproduce", "--study", "s.toml", "--output", "out"]
    with started(tmp_path, *words) as (parent, processes):
        assert eventually(lambda: len(trainings(processes)) >= count)
        os.killpg(parent.pid, signal.SIGKILL)
        assert eventually(lambda: not processes())


def test_a_training_from_python_ends_and_its_callers_other_children_do_not(tmp_path):
    script = (
        "import prl, subprocess\n"
        "subprocess.Popen(['sleep', '1000'])\n"
        "prl.train(env='CartPole-v1', steps='100M', step_cost='wait:1ms')"
    )
    with started(tmp_path, "-c", script) as (parent, processes):
        assert eventually(lambda: trainings(processes))
        parent.kill()
        assert eventually(lambda: [one.info["cmdline"] for one in processes()] == [["sleep", "1000"]])
