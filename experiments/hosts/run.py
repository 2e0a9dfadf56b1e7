"""Trains on two hosts joined by a link, and keeps the record together with what the link was measured to be.

    python -m experiments.hosts.run --bandwidth 100mbit --delay 1ms --record FILE --collect mpi --workers 2 ...

Other options are those of `prl train`. prl is the unchanged program under mpirun, half of the ranks on each host, TCP between
them.
The record is prl's own with `link` (as asked for), `measured_link`, `cores_of_hosts` and `link_sent_bytes` (by rank 0's host, as
its kernel counts them) beside it, of kind 'hosts'.
Exit status: prl's, 1 if it left no record, 2 on bad input, 3 if two hosts cannot be had here.
"""

from __future__ import annotations

import argparse
import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path

from prl.study.machine.build import Build, BuildError
from prl.study.running.freshness import write_json
from . import isolation
from .link import NETWORK, HostB, Link, LinkError, measure, parse_bandwidth, parse_delay, sent_bytes, two_hosts
from prl.launcher import one_host_environment
from prl.mpi_launcher import OpenMpi, missing_open_mpi

ROOT = Path(__file__).resolve().parents[2]
MODULE = "experiments.hosts.run"
_AGENT = Path(__file__).with_name("agent.sh")


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=MODULE, description=__doc__.splitlines()[0])
    parser.add_argument("--bandwidth", type=parse_bandwidth, default=0.0, help="100mbit, 1gbit, unlimited (default)")
    parser.add_argument("--delay", type=parse_delay, default=0.0, help="one way: 100us, 1ms (default: 0)")
    parser.add_argument("--workers", type=int, default=2, help="ranks, half of them on either host (default: 2)")
    parser.add_argument("--ranks", type=int, help="all ranks, if an asynchronous learner needs its own (default: --workers)")
    parser.add_argument("--prl", type=Path, default=ROOT / "build" / "prl", help="the runner (default: build/prl)")
    parser.add_argument("--timeout", type=float, default=120.0, help="seconds after which a job is ended (default: 120)")
    parser.add_argument("--record", type=Path, required=True, help="the JSON document to write")
    options, options.of_training = parser.parse_known_args(arguments)
    return options


def why_not(_build: Build, options: dict[str, str]) -> str:
    """For python/prl/study/planning/study.py."""
    if _build and (reason := missing_open_mpi(_build.program)):
        return reason
    return isolation.reason_unavailable(delay=parse_delay(options.get("delay", "0")) > 0)


def cores_of_hosts() -> tuple[str, str]:
    """Processors for host a and for host b: halves of those that this process may use, where there are two."""
    usable = sorted(os.sched_getaffinity(0))
    half = max(len(usable) // 2, 1)
    return ",".join(map(str, usable[:half])), ",".join(map(str, usable[half:] or usable))


def mpirun_command(program: Path, ranks: int, arguments: list[str]) -> list[str]:
    """The first half of the ranks is on host a. All that prl needs of a network is told to Open MPI here; prl itself knows nothing of it."""
    settings = {
        "plm_rsh_agent": str(_AGENT),
        "plm_rsh_no_tree_spawn": "1",
        "oob_tcp_if_include": NETWORK,
        "btl": "tcp,self",
        "btl_tcp_if_include": NETWORK,
        "pml": "ob1",
    }
    words = [OpenMpi().word(), "--allow-run-as-root", "--bind-to", "none", "--host", f"hosta:{ranks - ranks // 2},hostb:{ranks // 2}"]
    for name, value in settings.items():
        words += ["--mca", name, value]
    return [*words, str(program), *arguments]


def run_on(host_b: HostB, folder: str, program: Path, ranks: int, arguments: list[str], timeout_seconds: float) -> int:
    """mpirun's exit status. Raises LinkError if it takes longer."""
    cores_a, cores_b = cores_of_hosts()
    names = {"HOST_B_PID": str(host_b.pid), "HOST_A_CORES": cores_a, "HOST_B_CORES": cores_b, "HOSTS_FOLDER": folder, "TMPDIR": folder}
    command = mpirun_command(program.resolve(), ranks, arguments)
    with subprocess.Popen(command, env={**one_host_environment(), **names}) as job:
        try:
            return job.wait(timeout_seconds)
        except subprocess.TimeoutExpired as error:
            raise LinkError(f"mpirun took longer than {timeout_seconds:g} s and was ended") from error
        finally:
            job.kill()


def run_inside(options: argparse.Namespace, link: Link) -> int:
    with isolation.private_folder() as folder:
        own = folder / "record.json"
        with two_hosts(link, options.prl.with_name("delay_relay")) as host_b:
            measured = measure(link, host_b)
            arguments = ["train", "--workers", str(options.workers), *options.of_training]
            arguments += ["--progress", "none", "--record", str(own)]
            bytes_before = sent_bytes()
            status = run_on(host_b, str(folder), options.prl, options.ranks or options.workers, arguments, options.timeout)
            link_sent_bytes = sent_bytes() - bytes_before
        if status != 0:
            return status
        if not own.is_file():
            print(f"{MODULE}: prl left no record", file=sys.stderr)
            return 1
        record = json.loads(own.read_text(encoding="utf-8"))
    cores = [len(cores.split(",")) for cores in cores_of_hosts()]
    command = record["command"].replace(str(own), own.name)  # the folder is this machine's, and gone
    more = {"kind": "hosts", "command": command, "link": asdict(link), "measured_link": asdict(measured)}
    more |= {"cores_of_hosts": cores, "link_sent_bytes": link_sent_bytes}
    write_json(options.record, {**record, **more})
    return 0


def _reported(module: str, work: Callable[[], int]) -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        return work()
    except (LinkError, BuildError) as error:
        print(f"{module}: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


def isolated_run(module: str, arguments: list[str], link: Link, work: Callable[[], int], prl: Path | None = None) -> int:
    """Starts `module` again with the same arguments where two hosts can be made, and does `work` there. Exit status."""
    if not isolation.isolated():
        if reason := missing_open_mpi(prl) or isolation.reason_unavailable(delay=link.delay_seconds > 0):
            print(f"{module}: {reason}", file=sys.stderr)
            return 3
        isolation.isolate(module, arguments)
    return isolation.as_first_process(lambda: _reported(module, work))


def has_folder(module: str, record: Path) -> bool:
    """Says what to do where it has none."""
    if record.resolve().parent.is_dir():
        return True
    print(f"{module}: there is no folder {record.parent} for the record: make it first", file=sys.stderr)
    return False


def main(arguments: list[str]) -> int:
    options = parse_arguments(arguments)
    if not has_folder(MODULE, options.record):
        return 2
    option, ranks = ("--workers", options.workers) if options.ranks is None else ("--ranks", options.ranks)
    if ranks < 2:
        print(f"{MODULE}: {option} is {ranks}: give at least 2, a rank for either host", file=sys.stderr)
        return 2
    link = Link(options.bandwidth, options.delay)
    return isolated_run(MODULE, arguments, link, lambda: run_inside(options, link), options.prl)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
