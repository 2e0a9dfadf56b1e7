"""The hosts of a hostfile or a Slurm allocation, and the command that spreads MPI ranks over them.

This host always comes first and has rank 0, because the serial baselines are measured here.
"""

from __future__ import annotations

import os
import re
import socket
import sys
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from prl.input_file import SETTINGS, read_text
from prl.launcher import Child
from prl.mpi_launcher import ONE_HOST_SETTINGS, HostRanks, launcher_of, missing_open_mpi
from prl.study.machine.build import Build

_CHECK_SECONDS = 120.0
_SLOTS = re.compile(r"slots|cpu|count")
_MAX_SLOTS = re.compile(r"max[-_](slots|cpu|count)|(slots|cpu|count)[-_]max")
_USER = re.compile(r"user[-_]?name")
_LOGIN = re.compile(rf"^[^#\n]*(@|\s(port|{_USER.pattern})\s*=)", flags=re.MULTILINE)
# ssh gives a remote rank a fresh environment. These choose its Python, its libraries and its threads.
_FORWARDED = re.compile(r"PATH|LD_LIBRARY_PATH|VIRTUAL_ENV|CONDA_PREFIX|(PYTHON|PRL_|MUJOCO_)\w+|\w+_NUM_THREADS")


class HostsError(ValueError):
    """One line: what is wrong with the hosts and what to do."""


@dataclass(frozen=True)
class Host:
    name: str
    cores: int
    hostfile: Path | None = None  # mpirun reads the host's user and ssh port from it


def find_hosts(build: Build, hostfile: Path | None = None) -> tuple[Host, ...]:
    """The hosts of `hostfile`, or else of the Slurm allocation, or else this one alone. Raises HostsError."""
    if hostfile is not None:
        hosts = read_hostfile(hostfile, build.physical_cores)
        return _this_host_first(hosts, f"{hostfile}: add it, or start prl on one of those hosts")
    if "SLURM_JOB_NODELIST" in os.environ:
        hosts = _allocated_hosts(build)
        return _this_host_first(hosts, "the Slurm allocation: start prl by sbatch, or in `srun --pty bash`")
    return (Host(socket.gethostname(), build.physical_cores),)


def hostfile_warnings(hosts: Sequence[Host], build: Build) -> list[str]:
    """Warnings about the hostfile. Only this host's cores can be checked before a run."""
    here = hosts[0]
    warnings = []
    if here.hostfile and len(hosts) == 1:
        warnings.append(f"{here.hostfile} names only one host, so it has no effect and no run crosses a network")
    if here.hostfile and here.cores > build.physical_cores:
        warnings.append(
            f"{here.hostfile} gives {here.name} {here.cores} slots, but it has {build.physical_cores} cores"
        )
    if here.hostfile and missing_open_mpi(build.program) and _LOGIN.search(read_text(here.hostfile, SETTINGS)):
        warnings.append(f"the users and ports in {here.hostfile} do not reach MPICH: put them into ~/.ssh/config")
    return warnings


def read_hostfile(path: Path, default_cores: int) -> list[Host]:
    """Reads a hostfile. As in Open MPI, a repeated host gets a slot for each line, and `^name` excludes a host."""
    try:
        text = read_text(path, SETTINGS)
    except (OSError, UnicodeError) as error:
        raise HostsError(f"the hostfile {path} cannot be read: {error}") from error
    text = re.sub(r"#[^\n]*|//[^\n]*|/\*.*?\*/", lambda comment: "\n" * comment[0].count("\n"), text, flags=re.DOTALL)
    slots: dict[str, int | None] = {}
    excluded = set()
    for number, line in enumerate(text.splitlines(), start=1):
        # MPICH writes 'node1:4'.
        spelled_out = re.sub(r"^(\s*[\w.@-]+):(\d+)(?!\S)", r"\1 slots=\2", line)
        words = re.sub(r"\s*=\s*", "=", spelled_out).split()
        if not words:
            continue
        where = f"{path}, line {number}"
        match = re.fullmatch(r"(\^?)(?:[\w.-]+@)?(\w[\w.-]*)", words[0], flags=re.ASCII)
        if match is None:
            raise HostsError(f"{where}: '{words[0]}' is not a host name: write lines like 'node1 slots=4'")
        name = match[2]
        count = _slots_of_line(words[1:], where)
        if match[1]:
            excluded.add(name)
        elif name not in slots:
            slots[name] = count
        elif count is None:
            slots[name] = (slots[name] or 1) + 1
        else:
            raise HostsError(f"{where}: {name} is listed already: give its slots on one line")
    hosts = [Host(name, slots[name] or default_cores, path.resolve()) for name in slots if name not in excluded]
    if not hosts:
        raise HostsError(f"{path} names no host: write lines like 'node1 slots=4'")
    return hosts


def _slots_of_line(settings: list[str], where: str) -> int | None:
    slots = None
    max_slots = None
    for setting in settings:
        key, _, value = setting.partition("=")
        if _USER.fullmatch(key):
            continue
        if not (_SLOTS.fullmatch(key) or _MAX_SLOTS.fullmatch(key) or key == "port"):
            raise HostsError(f"{where}: '{key}' is unknown: a host takes slots, max_slots, username and port")
        if not value.isdecimal() or int(value) < 1:
            raise HostsError(f"{where}: {key} must be a whole number from 1, not '{value}'")
        if _SLOTS.fullmatch(key):
            slots = int(value)
        elif _MAX_SLOTS.fullmatch(key):
            max_slots = int(value)
    if slots and max_slots and slots > max_slots:
        raise HostsError(f"{where}: slots={slots} exceeds max_slots={max_slots}")
    return slots or max_slots


def _allocated_hosts(build: Build) -> list[Host]:
    nodes = os.environ["SLURM_JOB_NODELIST"]
    counts = os.environ.get("SLURM_JOB_CPUS_PER_NODE", "")
    # Slurm counts hardware threads. The other nodes are taken to have as many to a core as this one.
    threads_per_core = build.usable_cores / build.physical_cores
    try:
        cores: list[int] = []
        for entry in counts.split(","):  # such as '72(x2),36'
            cpus, _, repeats = entry.removesuffix(")").partition("(x")
            cores += [max(1, round(int(cpus) / threads_per_core))] * int(repeats or 1)
        patterns = re.findall(r"(?:\[.*?\]|[^,])+", nodes)
        names = [name for pattern in patterns for name in _expanded(pattern)]
        return [Host(name, count) for name, count in zip(names, cores, strict=True)]
    except ValueError as error:
        raise HostsError(
            f"SLURM_JOB_NODELIST '{nodes}' and SLURM_JOB_CPUS_PER_NODE '{counts}' describe no allocation: "
            "give --hostfile"
        ) from error


def _expanded(pattern: str) -> list[str]:
    """Expands Slurm's ranges: 'n[08-10,12]' stands for n08, n09, n10 and n12."""
    if "[" not in pattern:
        return [pattern]
    prefix, rest = pattern.split("[", 1)
    ranges, suffix = rest.split("]", 1)
    names = []
    for numbers in ranges.split(","):
        first, _, last = numbers.partition("-")
        for number in range(int(first), int(last or first) + 1):
            names += _expanded(prefix + str(number).zfill(len(first)) + suffix)
    return names


def _this_host_first(hosts: list[Host], remedy: str) -> tuple[Host, ...]:
    names = {"localhost", socket.gethostname().partition(".")[0], os.environ.get("SLURMD_NODENAME")}
    local = [host for host in hosts if host.name in names or host.name.partition(".")[0] in names]
    if not local:
        local = [host for host in hosts if _has_local_address(host.name)]
    if not local:
        raise HostsError(f"the baselines run on this host, {socket.gethostname()}, which is not in {remedy}")
    this_host = replace(local[0], cores=sum(host.cores for host in local))
    return (this_host, *(host for host in hosts if host not in local))


def _has_local_address(name: str) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind((name, 0))
        except OSError, TypeError:  # TypeError: a name that cannot be encoded
            return False
    return True


def ranks_by_host(hosts: Sequence[Host], ranks: int) -> list[int]:
    """The number of ranks on each host: as even as the cores allow, and at least one. Raises HostsError."""
    if ranks < len(hosts):
        raise HostsError(f"{ranks} ranks cannot span {len(hosts)} hosts: give more workers or fewer hosts")
    counts = [0] * len(hosts)
    for _ in range(ranks):
        with_free_core = [index for index, host in enumerate(hosts) if counts[index] < host.cores]
        counts[min(with_free_core or range(len(hosts)), key=counts.__getitem__)] += 1
    return counts


def command_across(hosts: Sequence[Host], ranks: int, command: Sequence[str], program: Path | None = None) -> list[str]:
    """The command that runs `command` as `ranks` ranks on all `hosts`, by the launcher of `program`'s MPI library."""
    words = ["env"]
    # mpirun starts its daemons by srun. They need all of their node's CPUs, also those of an interactive shell's step.
    for name in (*ONE_HOST_SETTINGS, "SLURM_CPUS_PER_TASK", "SRUN_CPUS_PER_TASK", "SLURM_TRES_PER_TASK"):
        words += ["-u", name]
    words.append("SLURM_OVERLAP=1")
    variables = [f"{name}={value}" for name, value in sorted(os.environ.items()) if _FORWARDED.fullmatch(name)]
    # mpirun's own --wdir may fall back to the home folder without a word.
    rank_command = ["sh", "-c", 'cd "$1" && shift && exec "$@"', "sh", str(Path.cwd()), *command]
    counts = zip(hosts, ranks_by_host(hosts, ranks), strict=True)
    placed = [HostRanks(host.name, count, host.cores, host.hostfile) for host, count in counts]
    return words + launcher_of(program).across(placed, ["env", *variables, *rank_command])


def check_hosts(hosts: Sequence[Host], build: Build) -> None:
    """Raises HostsError unless mpirun reaches every host, and each has prl, Python and the working folder."""
    script = 'for path; do test -e "$path" || { echo "prl: $(hostname) has no $path" >&2; exit 1; }; done'
    command = ["sh", "-c", script, "sh", str(build.program), sys.executable]
    with Child(command_across(hosts, len(hosts), command, build.program), _CHECK_SECONDS) as child:
        if child.finish() != 0:
            raise HostsError(f"no ranks start on {', '.join(host.name for host in hosts)}: {child.reason()}")
