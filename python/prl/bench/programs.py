"""The benchmark programs of a build: what they contain, and how to run some of it."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from prl.bench.results import Document, has_failed, short_name
from prl.launcher import OUTPUT, BenchmarkError, Child
from prl.mpi_launcher import launcher_of

_LIST_TIMEOUT_SECONDS = 60
_ROWS_OF_A_LAUNCH = 400  # their names become one regular expression, whose length is limited
# Of MPI ranks, as benchmarks/micro/support/mpi_harness.hpp names them; these are listed here and run under mpirun.
_MPI_NAME = re.compile(r"/mpi[^/]*/.*\b(?:ranks|workers|members):(\d+)")


@dataclass(frozen=True)
class Benchmark:
    program: Path
    name: str

    @property
    def ranks(self) -> int:
        """MPI ranks it is measured with; 0 for one process."""
        match = _MPI_NAME.search(self.name)
        return int(match[1]) if match else 0


def find_benchmarks(folder: Path) -> list[Benchmark]:
    """All benchmarks of the programs in `folder`, a build's benchmarks/. Raises BenchmarkError."""
    programs = sorted(p for p in folder.glob("*") if p.is_file() and not p.suffix and os.access(p, os.X_OK))
    if not programs:
        raise BenchmarkError(f"no benchmark programs in {folder}: run `make build` first, or name a build with --build")
    return rows_of_programs(programs)


def rows_of_programs(programs: Sequence[Path]) -> list[Benchmark]:
    return [Benchmark(program, name) for program in programs for name in _names(program)]


def _names(program: Path) -> list[str]:
    try:
        answer = subprocess.run(
            [str(program), "--benchmark_list_tests=true"],
            capture_output=True,
            text=True,
            timeout=_LIST_TIMEOUT_SECONDS,
            check=True,
        )
    except (OSError, subprocess.SubprocessError) as error:
        raise BenchmarkError(f"{program} does not list its benchmarks ({error}): rebuild it") from error
    return [line for line in answer.stdout.splitlines() if line]


def launches(benchmarks: Sequence[Benchmark]) -> list[list[Benchmark]]:
    """What runs in one launch: a program's rows that need no MPI together, and each MPI row alone. A failing rank ends
    its whole job, and the programs of older commits can run only one training in a job."""
    local = [b for b in benchmarks if b.ranks == 0]
    together = [local[first : first + _ROWS_OF_A_LAUNCH] for first in range(0, len(local), _ROWS_OF_A_LAUNCH)]
    return together + [[b] for b in benchmarks if b.ranks > 0]


def repeated(launch: Sequence[Benchmark], repetitions: int, min_time_seconds: float) -> list[str]:
    """Google Benchmark's options for so many repetitions, each of at least this time.

    Another virtual machine's work can take a third of a core for a tenth of a second. So repetitions are short and in
    random order, and a disturbance spoils only one of each row. An MPI row that is alone in its launch has no order.
    """
    options = [f"--benchmark_min_time={min_time_seconds}"]
    if repetitions > 1:
        options.append(f"--benchmark_repetitions={repetitions}")
        if not launch[0].ranks or len(launch) > 1:
            options.append("--benchmark_enable_random_interleaving=true")
    return options


def mpirun(ranks: int, program: Path | None = None) -> list[str]:
    launcher = launcher_of(program)
    words = launcher.on_this_host(ranks)
    if ranks > len(os.sched_getaffinity(0)):  # of which mpirun knows nothing: its ranks would spin on each other's cores
        words += launcher.yielding()
    return words


def _why_ended(child: Child, status: int) -> str:
    reason = child.reason()
    # Google Benchmark's description of the machine ends with one of these lines, which are never the cause.
    if not reason.startswith(("***WARNING***", "Load Average", "usable_cores:")):
        return reason
    if status < 0:
        return f"the program was ended by signal {-status} ({signal.strsignal(-status)})"
    return f"the program exited with status {status} and no message"


def _document_of(
    name: str, command: Sequence[str], timeout_seconds: float, watch: Callable[[Child], None]
) -> Document:
    """A program in which a row failed exits with 1, but its document still holds the other rows."""
    with tempfile.TemporaryDirectory() as folder:
        output = Path(folder, "out.json")
        try:
            child = Child([word.replace(OUTPUT, str(output)) for word in command], timeout_seconds)
        except FileNotFoundError as error:
            remedy = "; mpirun is in Debian's openmpi-bin" if command[0] == "mpirun" else ""
            raise BenchmarkError(f"{name}: {command[0]} is missing{remedy}") from error
        with child:
            watch(child)
            status = child.finish()
            reason = _why_ended(child, status) if status != 0 else "the program wrote no JSON"
        try:
            document = dict(json.loads(output.read_text(encoding="utf-8")))
        except (FileNotFoundError, ValueError) as error:
            raise BenchmarkError(f"{name}: {reason}") from error
    if status != 0 and not any(map(has_failed, document["benchmarks"])):
        raise BenchmarkError(f"{name}: {reason}")
    return document


def launch_command(benchmarks: Sequence[Benchmark], options: Sequence[str]) -> list[str]:
    """The command that runs these rows of one program, and writes their document to OUTPUT."""
    first = benchmarks[0]
    # Under mpirun names get what Google Benchmark adds for iterations and clock.
    names = "|".join(re.escape(b.name).replace(r"\-", "-") for b in benchmarks)
    return [
        *(mpirun(first.ranks, first.program) if first.ranks else []),
        str(first.program.resolve()),
        f"--benchmark_filter=^({names})(/iterations:[0-9]+)?(/manual_time)?$",
        f"--benchmark_out={OUTPUT}",
        "--benchmark_out_format=json",
        *options,
    ]


def run_launch(
    benchmarks: Sequence[Benchmark],
    options: Sequence[str],
    timeout_seconds: float,
    watch: Callable[[Child], None] = lambda _: None,
) -> Document:
    """Runs them, which are of one program, and returns Google Benchmark's document, failed rows included.
    `watch` is called once the program has started. Raises BenchmarkError."""
    first = benchmarks[0]
    document = _document_of(first.program.name, launch_command(benchmarks, options), timeout_seconds, watch)
    measured = {short_name(str(result["name"])) for result in document["benchmarks"]}
    if missing_names := [short_name(b.name) for b in benchmarks if short_name(b.name) not in measured]:
        raise BenchmarkError(f"{first.program.name} measured no {', '.join(missing_names)}")
    return document
