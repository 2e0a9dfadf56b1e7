"""A run on one host listens on loopback at most. The tests read the kernel's tables, and connect to nothing."""

import ipaddress
import struct
from contextlib import suppress
from pathlib import Path

import pytest
from program import LONG_WAIT, PRL, SMALL, Program, command_of, mpirun, skip_unless_it_spawns
from workloads import MPI

from prl.launcher import one_host_environment

LISTENING = "0A"
TRAINING = ["train", *SMALL, *MPI.split(), *LONG_WAIT]
JOB_ON_THIS_NODE = {
    "SLURM_JOB_ID": "7",
    "SLURM_JOBID": "7",
    "SLURM_JOB_NUM_NODES": "1",
    "SLURM_NODELIST": "localhost",
    "SLURM_TASKS_PER_NODE": "2",
    "SLURMD_NODENAME": "localhost",
}


def listening_addresses(processes):
    sockets = set()
    for process in processes:
        for descriptor in Path(f"/proc/{process}/fd").iterdir():
            with suppress(FileNotFoundError):
                sockets.add(str(descriptor.readlink()))
    addresses = []
    for table in Path("/proc/net").glob("tcp*"):
        for row in map(str.split, table.read_text().splitlines()[1:]):
            if row[3] == LISTENING and f"socket:[{row[9]}]" in sockets:
                words = struct.iter_unpack(">I", bytes.fromhex(row[1].partition(":")[0]))
                addresses.append(ipaddress.ip_address(b"".join(struct.pack("=I", *word) for word in words)))
    return addresses


def assert_only_loopback(program, ranks):
    addresses = listening_addresses(program.members())
    assert addresses, "the launcher's own sockets were not found"
    assert [address for address in addresses if not address.is_loopback] == []
    # The user's environments run below the ranks, and must be free to listen wherever they want.
    for rank in ranks:
        assert "libprl_loopback" not in Path(f"/proc/{rank}/maps").read_text()


@pytest.mark.parametrize("variables", [{}, {"OMPI_MCA_btl": "tcp,self"}, JOB_ON_THIS_NODE])
def test_ranks_and_the_launcher_that_prl_starts(tmp_path, variables):
    program = Program(TRAINING, tmp_path, environment=variables)
    assert_only_loopback(program, program.await_workers(2))


def test_spawned_actors_and_their_learner(tmp_path):
    skip_unless_it_spawns()
    program = Program([*TRAINING, "--schedule", "async", "--spawn-actors", "true"], tmp_path)

    def actors():
        return [member for member in program.members() if command_of(member) == "prl-actor"]

    program.await_condition(lambda: listening_addresses(actors()), "start an actor")
    assert_only_loopback(program, actors())


def test_the_launcher_that_a_benchmark_starts(tmp_path):
    variables = one_host_environment([*mpirun(2), str(PRL)])
    program = Program(TRAINING, tmp_path, launcher=mpirun(2), environment=variables)
    assert_only_loopback(program, program.await_workers(2))
