"""What Open MPI's and MPICH's launchers do differently. Each test uses the library of the build."""

import os
import signal
import subprocess

import pytest
from fake_tools import script
from program import LONG_WAIT, PRL, SMALL, Program, mpirun, rank_of, read_json, run, train

from experiments.hosts.run import why_not
from prl.launcher import one_host_environment, processes_of_session
from prl.mpi_launcher import missing_open_mpi
from prl.study.machine.build import describe_build
from prl.study.machine.hosts import find_hosts, hostfile_warnings
from prl.study.machine.software import missing_software

MPI = "--collect mpi --workers 2 --rounds 1"
TRAINING = ["train", *SMALL, *MPI.split()]
STUDY = """
[groups.modes]
options = { algorithm = "a2c", envs = 4, rounds = 2 }
replicates = 1

[groups.modes.cells]
serial = {}
two-hosts = { collect = "mpi", workers = 2 }
"""
only_mpich = pytest.mark.skipif(not missing_open_mpi(PRL), reason="it needs a build with MPICH")


def test_the_record_names_the_library_of_the_launcher(tmp_path):
    libraries = train(tmp_path, MPI)["provenance"]["libraries"]
    told = subprocess.check_output([mpirun(1)[0], "--version"], text=True)
    assert libraries["mpi"] in told.split()
    assert libraries["mpi_name"] == ("MPICH" if "HYDRA" in told else "Open MPI")


@pytest.mark.parametrize("failing", [0, 1])
def test_a_rank_that_fails_before_mpi_starts_ends_the_job(tmp_path, failing):
    wrapper = f'[ "$PMI_RANK$OMPI_COMM_WORLD_RANK" != {failing} ] || set -- "$@" --gamma 2; exec "$@"'
    assert run(TRAINING, tmp_path, launcher=[*mpirun(2), "sh", "-c", wrapper, "sh"]).status == 2


def test_a_crashed_rank_is_told_from_those_that_the_launcher_kills(tmp_path):
    program = Program([*TRAINING, *LONG_WAIT, "--workers", "3"], tmp_path)
    victim = next(pid for pid in program.await_workers(3) if rank_of(pid) == 2)
    os.kill(victim, signal.SIGALRM)
    outcome = program.finish()
    assert outcome.status == 128 + signal.SIGALRM
    assert "rank 2 " in outcome.own_errors[0]


def test_a_study_finds_the_ranks_that_it_stops_between_turns(tmp_path):
    program = Program([*TRAINING, *LONG_WAIT], tmp_path)
    ranks = program.await_workers(2)
    assert set(ranks) <= set(processes_of_session(program.process.pid))
    program.process.terminate()
    assert program.finish().output == ""


@only_mpich
def test_stopped_ranks_end_with_a_killed_study(tmp_path):
    program = Program([*TRAINING, *LONG_WAIT], tmp_path)
    program.await_workers(2)
    for pid in processes_of_session(program.process.pid):
        os.kill(pid, signal.SIGSTOP)
    program.process.kill()
    program.finish()


@only_mpich
def test_what_needs_open_mpi_is_not_planned():
    build = describe_build(PRL)
    assert not missing_software({"collect": "mpi"}, build)
    assert "Open MPI" in missing_software({"collect": "mpi", "spawn-actors": "true"}, build)
    assert "Open MPI" in why_not(build, {})


@only_mpich
def test_a_row_for_one_host_ignores_the_allocation_and_the_default_hostfile(tmp_path, monkeypatch):
    monkeypatch.setenv("HYDRA_HOST_FILE", str(tmp_path / "missing"))
    monkeypatch.setenv("PBS_NODEFILE", str(tmp_path / "missing"))
    subprocess.run([PRL, *TRAINING], env=one_host_environment(), check=True)


@only_mpich
def test_a_port_in_the_hostfile_gets_a_warning(tmp_path):
    (tmp_path / "hosts").write_text("localhost:1\nsecond:1 port=2222\n")
    build = describe_build(PRL)
    (warning,) = hostfile_warnings(find_hosts(build, tmp_path / "hosts"), build)
    assert "ssh" in warning


@only_mpich
def test_a_study_spans_the_hosts_of_a_hostfile(tmp_path):
    """The run has only a loopback interface. A script stands in for ssh, and gives the second host its own name."""
    set_up = 'PATH=$PATH:/usr/sbin ip link set lo up && hostname localhost && exec "$@"'
    isolated = ["unshare", "-rnu", "sh", "-c", set_up, "sh"]
    if subprocess.run([*isolated, "true"], capture_output=True).returncode != 0:
        pytest.skip("needs ip and network namespaces")
    script(tmp_path / "agent", 'shift; cd /; exec env -i unshare -u sh -c "hostname second; exec $*"')
    (tmp_path / "hosts").write_text("localhost:1\n127.0.0.2:1\n")
    (tmp_path / "mine.toml").write_text(STUDY)
    agent = {"HYDRA_LAUNCHER": "rsh", "HYDRA_LAUNCHER_EXEC": str(tmp_path / "agent")}
    words = ["reproduce", "--study", "mine.toml", "--hostfile", "hosts", "--output", "out"]
    outcome = run(words, tmp_path, launcher=isolated, environment=agent)
    assert outcome.status == 0, outcome.errors
    folder = tmp_path / "out/records"
    records = [read_json(folder / planned["record"]) for planned in read_json(folder / "plan.json")["runs"]]
    assert {tuple(record["hosts"]) for record in records} == {("host0",), ("host0", "host1")}
    assert len({record["parameters_digest"] for record in records}) == 1
