"""The launchers of Open MPI (mpirun) and of MPICH (Hydra): where they are, what they must be told, and what they say.

runner/launch/mpi_launcher.cpp has the same rules.
"""

from __future__ import annotations

import os
import re
import shutil
import socket
import subprocess
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

# These variables hide a batch system's allocation and Open MPI's default hostfile from the launcher.
ONE_HOST_SETTINGS = {
    "OMPI_MCA_ras": "^slurm,tm,lsf,gridengine",
    "OMPI_MCA_plm": "^slurm,tm,lsf",
    "OMPI_MCA_orte_default_hostfile": "none",
    "PRTE_MCA_ras": "^slurm,pbs,lsf,gridengine",
    "PRTE_MCA_plm": "^slurm,tm,lsf",
    "PRTE_MCA_prte_default_hostfile": "none",
    "HYDRA_RMK": "user",
    "HYDRA_LAUNCHER": "fork",
}
# Hydra has no value that turns its default hostfile off.
HYDRA_HOSTFILE_VARIABLE = "HYDRA_HOST_FILE"
HYDRA_PROXY = "hydra_pmi_proxy"
_HYDRA = "mpiexec.hydra"


class HostRanks(NamedTuple):
    name: str
    ranks: int
    cores: int
    hostfile: Path | None


def _is_hydra(mpirun: str) -> bool:
    """MPICH and its descendants launch with Hydra. Their mpirun is a link to it, or a script beside it."""
    file = Path(mpirun).resolve()
    if file.suffix == ".hydra":
        return True
    return file.with_name("mpiexec.hydra").exists() and not file.with_name("ompi_info").exists()


class OpenMpi:
    needs = "it needs mpirun: install Open MPI (Debian: openmpi-bin)"

    def path(self) -> str | None:
        """The launcher, or None if there is none. One of another library is passed over."""
        for folder in os.get_exec_path():
            # Debian installs both libraries into one folder.
            for name in ("mpirun", "mpirun.openmpi"):
                mpirun = shutil.which(name, path=folder)
                if mpirun and not _is_hydra(mpirun):
                    return mpirun
        return None

    def word(self) -> str:
        return _first_word("mpirun", self.path())

    def on_this_host(self, ranks: int) -> list[str]:
        """The words before a command that start it as so many ranks."""
        return [self.word(), "-n", str(ranks), *self.options()]

    def yielding(self) -> list[str]:
        """Further options, with which waiting ranks leave their cores to others."""
        return ["--mca", "mpi_yield_when_idle", "1"]

    def across(self, hosts: Sequence[HostRanks], command: Sequence[str]) -> list[str]:
        """The words after `env` that run the command on these hosts, with neighbouring ranks on one host."""
        # Called by its whole path, mpirun looks for Open MPI in the same place on the other hosts.
        words = [self.path() or "mpirun", *self.options()]
        for host in hosts:
            if host.hostfile is not None:
                words += ["--hostfile", str(host.hostfile)]
            words += ["--host", host.name, "-n", str(host.ranks)]
            # mpirun's slots need not be cores. With too few it would make waiting ranks yield, which costs latency.
            if host.ranks <= host.cores and "OMPI_MCA_mpi_yield_when_idle" not in os.environ:
                words += ["env", "OMPI_MCA_mpi_yield_when_idle=0"]
            words += [*command, ":"]
        return words[:-1]

    def options(self) -> list[str]:
        # Oversubscription is always allowed: mpirun counts cores, of which there may be half as many as CPUs.
        options = ["--bind-to", "none", "--oversubscribe"]
        if os.geteuid() == 0:
            options.append("--allow-run-as-root")
        return options


class Hydra:
    """The same for MPICH, whose shared library is the file `library`."""

    needs = f"it needs {_HYDRA}: install MPICH's launcher (Debian: mpich)"

    def __init__(self, library: Path):
        self._own_folder = library.parent.parent / "bin"

    def path(self) -> str | None:
        return shutil.which(_HYDRA, path=self._own_folder) or shutil.which(_HYDRA)

    def word(self) -> str:
        return _first_word(_HYDRA, self.path())

    def on_this_host(self, ranks: int) -> list[str]:
        return [self.word(), "-n", str(ranks), *self.options()]

    def options(self) -> list[str]:
        return ["-bind-to", "none", "-localhost", "127.0.0.1"]

    def yielding(self) -> list[str]:
        return ["-genv", "MPIR_CVAR_ENABLE_HEAVY_YIELD", "1"]

    def across(self, hosts: Sequence[HostRanks], command: Sequence[str]) -> list[str]:
        # The user's way to reach other hosts holds again, which ONE_HOST_SETTINGS have replaced.
        words = [f"{name}={os.environ[name]}" for name in ("HYDRA_LAUNCHER",) if name in os.environ]
        slots = []
        for host in hosts:
            # The other hosts call this one back by its name in the list.
            name = socket.gethostname() if host.name == "localhost" else host.name
            slots.append(f"{name}:{host.ranks}")
        words += [self.word(), "-n", str(sum(host.ranks for host in hosts)), "-bind-to", "none"]
        return [*words, "-hosts", ",".join(slots), *command]


def _first_word(name: str, path: str | None) -> str:
    """Samples keep their commands, so a launcher is called by its path only where that is needed."""
    if path is None or path == shutil.which(name):
        return name
    return path


def loopback_library(command: Sequence[str]) -> Path | None:
    """For a command that begins with on_this_host(), its program's library that keeps the launcher on loopback."""
    for launcher in (OpenMpi(), Hydra(Path())):
        options = launcher.options()
        if list(command[3 : 3 + len(options)]) != options:
            continue
        words = list(command[3 + len(options) :])
        if words[: len(launcher.yielding())] == launcher.yielding():
            words = words[len(launcher.yielding()) :]
        if words and Path(words[0]).is_file():
            libraries = [folder / "lib/libprl_loopback.so" for folder in Path(words[0]).resolve().parents]
            return next(filter(Path.is_file, libraries), None)
    return None


@cache
def preload_name(library: Path) -> str:
    """A name for the library, while this process lives, without the blanks and colons at which LD_PRELOAD is split."""
    return str(Path("/proc/self").resolve() / "fd" / str(os.open(library, os.O_RDONLY)))


@cache
def launcher_of(program: Path | None) -> OpenMpi | Hydra:
    """The launcher of the MPI library that the program loads. Where that is unknown, it is Open MPI's."""
    ldd = shutil.which("ldd", path=os.defpath) or shutil.which("ldd")
    if program is None or ldd is None or not program.is_file():
        return OpenMpi()
    listed = os.fsdecode(subprocess.run([ldd, program.resolve()], capture_output=True, check=False).stdout)
    # MPICH and its descendants share the ABI version 12.
    if library := re.search(r"\blibmpi\w*\.so\.12 => (.+) \(0x", listed):
        return Hydra(Path(library[1]))
    return OpenMpi()


def missing_open_mpi(program: Path | None) -> str:
    """Why this program cannot do what only Open MPI does, or ''."""
    if isinstance(launcher_of(program), OpenMpi):
        return ""
    return "it needs Open MPI, and prl was built with another MPI library"


def last_message(lines: list[str]) -> str:
    """The last line, or the sentence with the cause if that closes a notice between mpirun's rows of dashes."""
    # Hydra follows a cause with a line for each function that it leaves.
    lines = [line for line in lines if not re.match(r"\[(mpiexec|proxy[:\d]+)@|Abort.*MPI_Abort", line)] or lines[:1]
    text = "\n".join(line for line in lines if not re.search("help message|help / error messages", line))
    parts = [part.strip() for part in re.split(r"^-{16,}$", text, flags=re.MULTILINE)]
    if parts[-1]:
        return parts[-1].splitlines()[-1]
    last_lines = [part.splitlines()[-1] for part in parts[::2] if part]
    notices = [" ".join(part.split()).partition(". ")[0] for part in parts[1::2] if part]
    # A notice that a rank has failed says less than the rank's own last line.
    causes = [notice for notice in notices if not re.search("non-zero|MPI_ABORT|^WARNING", notice)]
    return (causes or last_lines[-1:] or notices or ["it said nothing"])[0]
