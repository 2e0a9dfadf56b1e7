"""Hostfiles, Slurm allocations, and starting ranks on their hosts. tools/slurm_checks.py does so on a real Slurm."""

import os
import tempfile
from dataclasses import replace
from pathlib import Path

import pytest
from program import PRL, skip_without_open_mpi

from experiments.subjects.local_ray import short_temporary_folder
from prl.launcher import Child
from prl.study.machine.build import Build
from prl.study.machine.hosts import Host, HostsError, check_hosts, command_across, find_hosts, ranks_by_host

BUILD = Build(Path("/bin/sh"), {}, {"usable_cores": 12, "physical_cores": 6}, ())
HERE = [Host("localhost", 2)]


@pytest.fixture(autouse=True)
def no_name_is_looked_up(monkeypatch):
    monkeypatch.setattr("prl.study.machine.hosts._has_local_address", lambda name: False)


def found(hostfile=None):
    return [(host.name, host.cores) for host in find_hosts(BUILD, hostfile)]


def test_a_hostfile_is_read_as_open_mpi_reads_it(tmp_path):
    lines = [
        "a slots = 4 # first",
        "me@b max-slots=3 port=22",
        "c",
        "c",
        "/* x",
        "y */ d",
        "e",
        "^e",
        "localhost cpu=1",
    ]
    (tmp_path / "hosts").write_text("\n".join(lines))
    assert found(tmp_path / "hosts") == [("localhost", 1), ("a", 4), ("b", 3), ("c", 2), ("d", 6)]


def test_a_hostfile_may_have_the_format_of_mpich(tmp_path):
    (tmp_path / "hosts").write_text("a:4 # first\r\n localhost:1\r\nb\r\n", encoding="utf-8-sig")
    assert found(tmp_path / "hosts") == [("localhost", 1), ("a", 4), ("b", 6)]


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("# none", "no host"),
        ("localhost\na:b", "line 2: 'a:b'"),
        ("a:0", "'0'"),
        ("a slot=2", "'slot'"),
        ("a slots=0", "'0'"),
        ("a slots=4 max_slots=2", "max_slots"),
        ("a slots=1\na slots=2", "line 2"),
        ("a\nb", "this host"),
        (None, "cannot be read"),
    ],
)
def test_a_wrong_hostfile_is_refused_with_its_cause(tmp_path, text, cause):
    if text is not None:
        (tmp_path / "hosts").write_text(text)
    with pytest.raises(HostsError, match=cause):
        found(tmp_path / "hosts")


def test_an_allocation_gives_its_nodes_and_their_physical_cores(monkeypatch):
    assert found() == [(os.uname().nodename, 6)]
    monkeypatch.setenv("SLURM_JOB_NODELIST", "n[09-10,12],r[1-2]x[3],big")
    monkeypatch.setenv("SLURM_JOB_CPUS_PER_NODE", "12(x3),4(x2),64")
    monkeypatch.setenv("SLURMD_NODENAME", "n10")
    assert found() == [("n10", 6), ("n09", 6), ("n12", 6), ("r1x3", 2), ("r2x3", 2), ("big", 32)]
    monkeypatch.setenv("SLURM_JOB_CPUS_PER_NODE", "12")
    with pytest.raises(HostsError, match="SLURM_JOB_CPUS_PER_NODE"):
        found()


def test_no_host_is_oversubscribed_while_another_has_a_free_core():
    hosts = [Host("a", 1), Host("b", 4), Host("c", 4)]
    assert [ranks_by_host(hosts, ranks) for ranks in (3, 6, 9, 10)] == [[1, 1, 1], [1, 3, 2], [1, 4, 4], [2, 4, 4]]
    with pytest.raises(HostsError):
        ranks_by_host(hosts, 2)


def test_ranks_get_the_python_environment_and_the_working_folder(tmp_path, monkeypatch):
    with monkeypatch.context() as planning:
        planning.chdir(tmp_path)
        planning.setenv("VIRTUAL_ENV", "my $env")
        command = command_across(HERE, 2, ["sh", "-c", 'echo "$PWD $VIRTUAL_ENV" >&2'], PRL)
    with Child(command, 60) as child:
        assert child.finish() == 0
        assert child.errors().splitlines() == [f"{tmp_path} my $env"] * 2


def test_a_host_without_the_program_is_named(tmp_path):
    skip_without_open_mpi()  # A missing program names no library.
    with pytest.raises(HostsError, match=f"{os.uname().nodename} has no {tmp_path}/prl"):
        check_hosts(HERE, replace(BUILD, program=tmp_path / "prl"))


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (["-" * 74, "Too few", "slots. Ask for fewer.", "-" * 74], "Too few slots"),
        (["no such file", "-" * 74, "A rank had a non-zero status.", "-" * 74], "no such file"),
        (["-" * 74, "a table", "-" * 74, "ValueError: x"], "ValueError: x"),
        (["ssh: no route", "[mpiexec@a] main (mpiexec.c:1): error"], "ssh: no route"),
        (["[proxy:0@a] execvp error", "[mpiexec@a] main (mpiexec.c:1): error"], "[proxy:0@a] execvp error"),
        (["heading", "-" * 74], "heading"),
    ],
)
def test_the_reason_of_a_failed_mpirun_is_a_sentence(lines, reason):
    with Child(["sh", "-c", 'printf "%s\\n" "$@" >&2; exit 1', "sh", *lines], 60) as child:
        child.finish()
        assert child.reason() == f"{reason} (exit status 1)"


@pytest.mark.parametrize("length", [5, 30, 31, 80])
def test_the_sockets_of_ray_fit_below_any_temporary_folder(monkeypatch, length):
    monkeypatch.setattr(tempfile, "tempdir", "/".ljust(length, "x"))
    socket = "/ray12345678/session_2026-01-01_00-00-00_000000_4194304/sockets/plasma_store"
    assert len(short_temporary_folder() + socket) <= 107
